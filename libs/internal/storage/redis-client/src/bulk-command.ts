/**
 * A Redis command with many arguments, some of them binary. ioredis joins, measures and encodes each argument
 * separately, which costs an eighth of a broker's CPU time for raw reports. This class writes all arguments
 * into one buffer, as a RESP array of bulk strings.
 *
 * Tested by bulk-command.spec.ts.
 */
import { Command } from 'ioredis';

/** Maximum framing bytes per argument: the length line and the CRLF after the content. */
const FRAME_BYTES_MAX = 16;
/** Maximum UTF-8 bytes per UTF-16 code unit. */
const UNIT_BYTES_MAX = 3;
const [ARRAY, BULK, CR, LF, ZERO] = [0x2a, 0x24, 0x0d, 0x0a, 0x30];

export class BulkCommand extends Command {
  constructor(name: string, args: readonly (string | Buffer | number)[], replyEncoding: 'utf8' | null) {
    // The base constructor gets no arguments, because it would copy and scan them several times.
    super(name, [], { replyEncoding });
    this.args = args.map((arg) => (typeof arg === 'number' ? textOf(arg) : arg));
  }

  override toWritable(): Buffer {
    const parts = this.args as readonly (string | Buffer)[];
    let bytesMax = 2 * FRAME_BYTES_MAX + this.name.length;
    for (const part of parts)
      bytesMax += FRAME_BYTES_MAX + (typeof part === 'string' ? part.length * UNIT_BYTES_MAX : part.length);
    const out = Buffer.allocUnsafe(bytesMax);
    let at = writeText(out, writeLength(out, 0, ARRAY, parts.length + 1), this.name);
    for (const part of parts)
      at = typeof part === 'string' ? writeText(out, at, part) : writeBytes(out, at, part);
    return out.subarray(0, at);
  }
}

/** Formats large integers without an exponent, which Redis would reject. */
function textOf(number: number): string {
  return String(Number.isInteger(number) && !Number.isSafeInteger(number) ? BigInt(number) : number);
}

function writeText(out: Buffer, from: number, text: string): number {
  const at = writeLength(out, from, BULK, text.length);
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code >= 0x80) return writeBytes(out, from, Buffer.from(text));
    out[at + i] = code;
  }
  return endLine(out, at + text.length);
}

function writeBytes(out: Buffer, from: number, bytes: Buffer): number {
  const at = writeLength(out, from, BULK, bytes.length);
  out.set(bytes, at);
  return endLine(out, at + bytes.length);
}

function writeLength(out: Buffer, at: number, kind: number, length: number): number {
  let end = at + 2;
  for (let power = 10; power <= length; power *= 10) end++;
  out[at] = kind;
  for (let i = end - 1, rest = length; i > at; i--, rest = (rest / 10) | 0) out[i] = ZERO + (rest % 10);
  return endLine(out, end);
}

function endLine(out: Buffer, at: number): number {
  out[at] = CR;
  out[at + 1] = LF;
  return at + 2;
}
