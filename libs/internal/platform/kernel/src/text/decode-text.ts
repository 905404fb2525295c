/**
 * Decodes files and request bodies to text.
 *
 * 1. A byte order mark (BOM) selects UTF-8, UTF-16LE or UTF-16BE and is removed. The default is UTF-8.
 * 2. Invalid bytes are refused with their position and the likely encoding. They are never replaced, because
 *    replacement merges distinct names.
 * 3. The result does not depend on how a stream is split into chunks.
 */
import { Fault } from '../fault.ts';
import { formatPosition, positionAfter, TEXT_START } from './text-position.ts';

export interface DecodeOptions {
  /** Names the input in errors: a path, or "the request body". */
  readonly source: string;
  /** WHATWG label of the encoding of an input without a BOM. Default: UTF-8. */
  readonly encoding?: string | undefined;
  /** Ends the error message for invalid bytes. Default: "save it as UTF-8". */
  readonly remedy?: string;
}

type Decoder = InstanceType<typeof TextDecoder>;

/** Length of the longest signature. */
const SIGNATURE_BYTES = 4;
/** Bounds the number of bytes that are decoded one by one to locate an error. */
const SLICE_BYTES = 4_096;
const STREAM = { stream: true };
const LEADING_BOMS = /^\uFEFF+/;

/** The patterns match the first four bytes in hex. */
const BOMS = [
  [/^efbbbf/, 'utf-8'],
  [/^fffe/, 'utf-16le'],
  [/^feff/, 'utf-16be'],
] as const;
const UNSUPPORTED = [
  [/^(fffe0000|0000feff)/, 'UTF-32 text'],
  [/^1f8b/, 'gzip data'],
  [/^504b0304/, 'a ZIP archive or an Excel workbook'],
  [/^d0cf11e0/, 'an Excel 97-2003 workbook'],
] as const;
const UTF16_WITHOUT_BOM = [
  [/^(?!00)..00(?!00)..00/, 'UTF-16LE text without a byte order mark'],
  [/^00(?!00)..00(?!00)../, 'UTF-16BE text without a byte order mark'],
] as const;

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** @throws {Fault} `invalid_argument`, reason `malformed_utf8` or `unknown_encoding`. */
export function decodeText(bytes: Uint8Array, options: DecodeOptions): string {
  if (options.encoding === undefined && startsWithPrintableAscii(bytes)) {
    try {
      return utf8.decode(bytes);
    } catch {
      // The stream decoder locates the error.
    }
  }
  const decoder = new TextStreamDecoder(options);
  return decoder.write(bytes) + decoder.end();
}

/** True excludes every BOM and signature. */
function startsWithPrintableAscii(bytes: Uint8Array): boolean {
  return bytes.subarray(0, SIGNATURE_BYTES).every((byte) => byte >= 0x09 && byte < 0x7f);
}

/** The streaming form of {@link decodeText}. Both methods throw its faults. */
export class TextStreamDecoder {
  readonly #options: DecodeOptions;
  /** Bytes that are held back until the signature is complete. */
  #head: Uint8Array = new Uint8Array();
  /** `replay` is one slice behind `lead`, so that it can locate an error that `lead` has found. */
  #decoders: { readonly lead: Decoder; readonly replay: Decoder } | undefined;
  #position = TEXT_START;

  constructor(options: DecodeOptions) {
    this.#options = options;
  }

  /** Returns the characters that `chunk` completes. */
  write(chunk: Uint8Array): string {
    if (this.#decoders !== undefined) return this.#decode(chunk);
    const head = new Uint8Array(this.#head.length + chunk.length);
    head.set(this.#head);
    head.set(chunk, this.#head.length);
    this.#head = head;
    return head.length < SIGNATURE_BYTES ? '' : this.#decode(head);
  }

  /** Returns the remaining characters. */
  end(): string {
    const text = this.#decoders === undefined ? this.#decode(this.#head) : '';
    try {
      return text + (this.#decoders?.lead.decode() ?? '');
    } catch {
      throw this.#invalidBytes('it is truncated, or in another encoding such as Windows-1252');
    }
  }

  #decode(bytes: Uint8Array): string {
    const { lead, replay } = (this.#decoders ??= this.#open(bytes));
    let text = '';
    for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
      const slice = bytes.subarray(at, at + SLICE_BYTES);
      try {
        lead.decode(slice, STREAM);
      } catch {
        throw this.#locate(replay, slice);
      }
      text += this.#advance(replay.decode(slice, STREAM));
    }
    return text;
  }

  #advance(decoded: string): string {
    const { line, column } = this.#position;
    const text = line === 1 && column === 1 ? decoded.replace(LEADING_BOMS, '') : decoded;
    this.#position = positionAfter(text, this.#position);
    return text;
  }

  #locate(replay: Decoder, slice: Uint8Array): Fault {
    try {
      for (let at = 0; at < slice.length; at++)
        this.#advance(replay.decode(slice.subarray(at, at + 1), STREAM));
    } catch {
      // The position is now that of the invalid character.
    }
    const isUtf8 = replay.encoding === 'utf-8';
    return this.#invalidBytes(
      isUtf8 ? 'the encoding is probably Windows-1252 or another legacy code page' : 'it may be corrupt',
    );
  }

  #open(bytes: Uint8Array): { readonly lead: Decoder; readonly replay: Decoder } {
    const { source, encoding } = this.#options;
    const hex = Array.from(bytes.subarray(0, SIGNATURE_BYTES), (byte) => byte.toString(16).padStart(2, '0'));
    const match = (table: readonly (readonly [RegExp, string])[]): string | undefined =>
      table.find(([signature]) => signature.test(hex.join('')))?.[1];
    const kind = match(UNSUPPORTED) ?? (encoding === undefined ? match(UTF16_WITHOUT_BOM) : undefined);
    if (kind !== undefined) throw this.#refusal(`${source} is not UTF-8 text: it looks like ${kind}`);
    const label = match(BOMS) ?? encoding ?? 'utf-8';
    try {
      const create = (): Decoder => new TextDecoder(label, { fatal: true, ignoreBOM: true });
      return { lead: create(), replay: create() };
    } catch (cause) {
      const detail = `unknown encoding "${label}": use a name such as windows-1252, utf-16le or shift_jis`;
      throw new Fault('invalid_argument', detail, { reason: 'unknown_encoding', cause });
    }
  }

  #invalidBytes(likelyCause: string): Fault {
    const encoding = this.#decoders?.lead.encoding.toUpperCase();
    const position = formatPosition(this.#position);
    return this.#refusal(`${this.#options.source} is not valid ${encoding} at ${position}: ${likelyCause}`);
  }

  #refusal(problem: string): Fault {
    const { remedy = 'save it as UTF-8' } = this.#options;
    return new Fault('invalid_argument', `${problem}; ${remedy}`, { reason: 'malformed_utf8' });
  }
}
