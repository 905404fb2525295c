/**
 * Estimates the work of compiling a regular expression, in linear time. re2js cannot be interrupted, and
 * reports the size of a program only after building it. The unit is about one instruction.
 */

/** An escape, a change of flags, a counted repetition, or one character. */
const TOKEN = /\\Q.*?(?:\\E|$)|\\[pPx]\{[\w^]*\}|\\.|\(\?[imsU-]*\)|\{(\d+)(?:,(\d*))?\}|./suy;
/** A named class, an escape, or one character. */
const CLASS_TOKEN = /\[:\^?[a-z]+:\]|\\[pPx]\{[\w^]*\}|\\.|./suy;
/** A repetition after these tokens applies to the operand before them. */
const KEEPS_OPERAND = /^(?:[*+?]|\(\?.*|\\Q\\E)$/;
const IGNORES_CASE = /\(\?[a-zA-Z]*i/;
const UNICODE_CLASS = /^\\[pP]/;

const BASE_COST = 10;
/** A Unicode class has hundreds of ranges, and an unclosed `[:` searches the rest of the pattern. */
const WIDE_TOKEN_COST = 100;
/** Case folding visits each code point of a range. */
const FOLDED_CODE_POINTS_PER_UNIT = 25;
const FOLDED_CODE_POINT_MAX = 0x1ffff;
/** A higher count is a syntax error. */
const REPEAT_MAX = 1_000;

export function estimateRegexCost(pattern: string): number {
  const ignoresCase = IGNORES_CASE.test(pattern);
  /** The instructions before each open group. */
  const groupStarts: number[] = [];
  let instructions = 0;
  /** The instructions before the operand of a following repetition. */
  let operandStart = 0;
  /** Repetition does not multiply it. */
  let parsingCost = BASE_COST;
  for (let at = 0; at < pattern.length;) {
    const [token, min, max] = readToken(TOKEN, pattern, at);
    at += token.length;
    if (min !== undefined) {
      const count = Math.min(Math.max(1, Number(max || min)), REPEAT_MAX);
      instructions = operandStart + count * (instructions - operandStart + 1);
      continue;
    }
    if (token === '[') {
      const { end, cost } = scanClass(pattern, at, ignoresCase);
      at = end;
      parsingCost += cost;
    }
    if (UNICODE_CLASS.test(token)) parsingCost += WIDE_TOKEN_COST;
    if (token === '(') groupStarts.push(instructions);
    if (token === ')') operandStart = groupStarts.pop() ?? 0;
    else if (!KEEPS_OPERAND.test(token)) operandStart = instructions;
    instructions += token.startsWith('\\Q') ? token.length : 1;
  }
  // Nested counts can overflow.
  return Number.isNaN(instructions) ? Infinity : Math.ceil(parsingCost + instructions);
}

/** @param start the position after the opening bracket. */
function scanClass(pattern: string, start: number, ignoresCase: boolean): { end: number; cost: number } {
  const first = pattern[start] === '^' ? start + 1 : start;
  let end = first;
  let cost = 0;
  let previous = '';
  while (end < pattern.length) {
    if (pattern[end] === ']' && end > first) return { end: end + 1, cost };
    const [token] = readToken(CLASS_TOKEN, pattern, end);
    end += token.length;
    cost += UNICODE_CLASS.test(token) || (previous === '[' && token === ':') ? WIDE_TOKEN_COST : 1;
    if (ignoresCase && previous === '-')
      cost += Math.min(toCodePoint(token), FOLDED_CODE_POINT_MAX) / FOLDED_CODE_POINTS_PER_UNIT;
    previous = token;
  }
  return { end, cost };
}

function toCodePoint(token: string): number {
  if (token.startsWith('\\x{')) return Number.parseInt(token.slice(3), 16) || 0;
  return token.codePointAt(0) as number;
}

function readToken(syntax: RegExp, pattern: string, at: number): RegExpExecArray {
  syntax.lastIndex = at;
  return syntax.exec(pattern) as RegExpExecArray;
}
