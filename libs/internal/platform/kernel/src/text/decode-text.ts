/**
 * Decodes files and request bodies to text. A byte order mark (BOM) selects the encoding and is removed.
 * Invalid bytes are refused, because replacement characters would merge distinct names.
 */
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { Fault } from '../fault.ts';

export interface DecodeOptions {
  /** Names the input in errors: a path, or "the request body". */
  readonly source: string;
  /** WHATWG label of the encoding of an input without a BOM. Default: UTF-8. */
  readonly encoding?: string | undefined;
  /** Ends the error message for invalid bytes. Default: "save it as UTF-8". */
  readonly remedy?: string;
}

/** Decodes the next chunk of an input. `stream` holds back a character that the following chunk completes. */
export type DecodeChunk = (chunk?: Uint8Array, options?: { readonly stream: boolean }) => string;

/** The length of the longest BOM. */
export const BOM_BYTES_MAX = 3;

/** @throws {Fault} `invalid_argument`, reason `malformed_utf8` or `unknown_encoding`. */
export function decodeText(bytes: Uint8Array, options: DecodeOptions): string {
  return createDecoder(bytes, options)(bytes);
}

/**
 * The streaming form of {@link decodeText}, with the same faults.
 * @param start at least the first {@link BOM_BYTES_MAX} bytes of the input. They are not consumed.
 */
export function createDecoder(start: Uint8Array, options: DecodeOptions): DecodeChunk {
  const { source, encoding = 'utf-8', remedy = 'save it as UTF-8' } = options;
  let decoder: InstanceType<typeof TextDecoder>;
  try {
    decoder = new TextDecoder(getBOMEncoding(start) ?? encoding, { fatal: true });
  } catch (cause) {
    const detail = `unknown encoding "${encoding}": use a name such as windows-1252, utf-16le or shift_jis`;
    throw new Fault('invalid_argument', detail, { reason: 'unknown_encoding', cause });
  }
  return (chunk, chunkOptions) => {
    try {
      return decoder.decode(chunk, chunkOptions);
    } catch (cause) {
      const detail = `${source} is not valid ${decoder.encoding.toUpperCase()}; ${remedy}`;
      throw new Fault('invalid_argument', detail, { reason: 'malformed_utf8', cause });
    }
  };
}
