/**
 * Packs the agent's bundle as a POSIX ustar archive with gzip. Equal files give equal bytes, so a join
 * command stays valid through restarts of the server.
 */
import { readdir, readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { assert } from '@ringwatch/kernel';

/** The folder in the archive, as in an npm package. */
export const PACKAGE_FOLDER = 'package';

const BLOCK_BYTES = 512;
const NAME_BYTES_MAX = 100;
/** The offsets of the header's fields. */
const FIELD = { mode: 100, uid: 108, gid: 116, size: 124, time: 136, checksum: 148, type: 156, magic: 257 };
/** GNU tar warns of the time 0. */
const FIXED_TIME_SECONDS = 499_162_500;

/** Omits the source maps, which only logged stack traces need. */
export async function packAgent(bundle: string): Promise<Buffer> {
  const entries = await readdir(bundle, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile() && !entry.name.endsWith('.map.gz'));
  const paths = files.map((entry) => relative(bundle, join(entry.parentPath, entry.name)));
  const blocks: Buffer[] = [];
  for (const path of paths.toSorted()) {
    const content = await readFile(join(bundle, path));
    const padding = Buffer.alloc((BLOCK_BYTES - (content.length % BLOCK_BYTES)) % BLOCK_BYTES);
    blocks.push(encodeHeader(`${PACKAGE_FOLDER}/${path}`, content.length), content, padding);
  }
  blocks.push(Buffer.alloc(2 * BLOCK_BYTES));
  return promisify(gzip)(Buffer.concat(blocks));
}

function encodeHeader(name: string, size: number): Buffer {
  assert(Buffer.byteLength(name) <= NAME_BYTES_MAX, `${name} fits in a tar header`);
  const header = Buffer.alloc(BLOCK_BYTES);
  const writeOctal = (value: number, offset: number, digits: number): void =>
    void header.write(`${value.toString(8).padStart(digits, '0')}\0`, offset);
  header.write(name);
  writeOctal(0o644, FIELD.mode, 7);
  writeOctal(0, FIELD.uid, 7);
  writeOctal(0, FIELD.gid, 7);
  writeOctal(size, FIELD.size, 11);
  writeOctal(FIXED_TIME_SECONDS, FIELD.time, 11);
  header.write('0', FIELD.type);
  header.write('ustar\u000000', FIELD.magic);
  // The checksum covers its own field as spaces.
  header.fill(' ', FIELD.checksum, FIELD.type);
  const checksum = header.reduce((sum, byte) => sum + byte, 0);
  writeOctal(checksum, FIELD.checksum, 6);
  return header;
}
