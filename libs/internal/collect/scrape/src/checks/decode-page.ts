/** Decompresses the body of a checked page as a browser does. A scrape is stricter, and accepts only gzip. */
import { promisify } from 'node:util';
import { brotliDecompress, constants, gunzip, inflate, inflateRaw, zstdDecompress } from 'node:zlib';
import { tooLarge } from '../http-client.ts';

type Decoder = (body: Buffer, maxOutputLength: number) => Promise<Buffer>;

const ENCODINGS_MAX = 4;
/** 16 MiB. The default would let a server make the agent reserve 128 MiB. */
const ZSTD_PARAMETERS = { [constants.ZSTD_d_windowLogMax]: 24 };
/** The start and the length of a gzip header without optional fields. */
const GZIP_HEADER = { start: '1f8b0800', bytes: 10 };

/** Browsers accept a stream that lacks its end. */
function inflateWith(method: typeof inflate): Decoder {
  return (body, maxOutputLength) =>
    promisify(method)(body, { maxOutputLength, finishFlush: constants.Z_SYNC_FLUSH });
}

const decodeGzip: Decoder = (body, bytesMax) =>
  // Browsers ignore the checksum and any bytes after it, and `gunzip` refuses both.
  body.toString('hex', 0, 4) === GZIP_HEADER.start
    ? inflateWith(gunzip)(body, bytesMax).catch((error: unknown) => {
        if (isTooLarge(error)) throw error;
        return inflateWith(inflateRaw)(body.subarray(GZIP_HEADER.bytes), bytesMax);
      })
    : inflateWith(gunzip)(body, bytesMax);

/** Some servers omit the zlib header, which names method 8 and is a multiple of 31. */
const decodeDeflate: Decoder = (body, bytesMax) => {
  const header = body.length < 2 ? 0 : body.readUInt16BE();
  const hasHeader = (header & 0x0f00) === 0x0800 && header % 31 === 0;
  return inflateWith(hasHeader ? inflate : inflateRaw)(body, bytesMax);
};

const DECODERS = new Map<string, Decoder>([
  ['gzip', decodeGzip],
  ['x-gzip', decodeGzip],
  ['deflate', decodeDeflate],
  ['br', (body, maxOutputLength) => promisify(brotliDecompress)(body, { maxOutputLength })],
  [
    'zstd',
    (body, maxOutputLength) => promisify(zstdDecompress)(body, { maxOutputLength, params: ZSTD_PARAMETERS }),
  ],
]);

/**
 * @param header the value of `Content-Encoding`. An unknown encoding, such as a character set, is ignored.
 * @throws {Fault} `out_of_range` if the result of any step exceeds `bytesMax`.
 */
export async function decodePage(body: Buffer, header: string, bytesMax: number): Promise<Buffer> {
  const decoders = header.split(',').map((name) => DECODERS.get(name.trim().toLowerCase()));
  if (body.length === 0 || !decoders.every((decoder) => decoder !== undefined)) return body;
  if (decoders.length > ENCODINGS_MAX)
    throw new Error(`the body has ${decoders.length} encodings (limit ${ENCODINGS_MAX}); correct the server`);
  let decoded = body;
  try {
    for (const decode of decoders.toReversed()) decoded = await decode(decoded, bytesMax);
    return decoded;
  } catch (error) {
    if (isTooLarge(error)) throw tooLarge(bytesMax);
    throw new Error('the body does not match its Content-Encoding; correct the server', { cause: error });
  }
}

function isTooLarge(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE';
}
