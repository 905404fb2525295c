/** The functions with regular expressions, which have RE2's syntax and are not anchored. */
import { toFault } from '@ringwatch/kernel';
import { compileRegex, RegexBudget } from '@ringwatch/promql/internal';
import type { CallContext, Functions } from './call-context.ts';
import { bounded, ExpansionError, stringOf } from './value.ts';

type Regex = ReturnType<typeof compileRegex>;

/** RE2 instructions times characters that count as one step. */
const WORK_PER_STEP = 32;
const CACHED_MAX = 64;
/** `$1a` refers to a group named `1a`, as in Go. */
const REFERENCE = /\$(?:\$|\{(\w+)\}|(\w+))/g;

const compiled = new Map<string, Regex>();

export const REGEX_FUNCTIONS: Functions = {
  match: {
    arity: 2,
    call(args, context) {
      const [pattern = '', text = ''] = args.map(stringOf);
      return regexFor(pattern, text, context).matcher(text).find();
    },
  },
  reReplaceAll: {
    arity: 3,
    call(args, context) {
      const [pattern = '', replacement = '', text = ''] = args.map(stringOf);
      return replaceAll(regexFor(pattern, text, context), replacement, text, context);
    },
  },
};

function regexFor(pattern: string, text: string, context: CallContext): Regex {
  const regex = compiled.get(pattern) ?? compile(pattern);
  context.spend(regex.programSize() * (1 + text.length / WORK_PER_STEP));
  if (compiled.size > CACHED_MAX) compiled.clear();
  compiled.set(pattern, regex);
  return regex;
}

function compile(pattern: string): Regex {
  try {
    new RegexBudget().charge(pattern);
    return compileRegex(`(?-s)${pattern}`);
  } catch (error) {
    throw new ExpansionError(toFault(error).detail);
  }
}

function replaceAll(regex: Regex, replacement: string, text: string, context: CallContext): string {
  const matcher = regex.matcher(text);
  const groupOf = (whole: string, braced?: string, name = braced): string => {
    if (name === undefined) return whole.slice(1);
    const number = /^(?:0|[1-9]\d*)$/.test(name) ? Number(name) : regex.namedGroups()[name];
    const group =
      typeof number === 'number' && number <= regex.groupCount() ? (matcher.group(number) ?? '') : '';
    context.spend(1 + group.length / WORK_PER_STEP);
    return group;
  };
  let output = '';
  let end = -1;
  while (matcher.find()) {
    // Each search may read the rest of the text.
    context.spend(1 + (text.length - end) / WORK_PER_STEP);
    const splitsCharacter = (text.codePointAt(matcher.start() - 1) ?? 0) > 0xffff;
    // Go ignores an empty match directly after another match.
    if (matcher.end() === end || splitsCharacter) continue;
    output = bounded(
      output + text.substring(end, matcher.start()) + replacement.replaceAll(REFERENCE, groupOf),
    );
    end = matcher.end();
  }
  return output + text.substring(end);
}
