/** A bucket in S3. A read reports `data_loss` only if a listing confirms the loss. */
import type { Clock, Fault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { corruptBlock, type ByteRange } from '../../format/part.ts';
import type { S3Address } from '../bucket-address.ts';
import { bucketUnavailable } from '../bucket-fault.ts';
import type { BucketClient, ObjectContent, StoredObject } from '../bucket.ts';
import { S3Client } from './s3-client.ts';
import { errorCodeOf, responseFault, type S3Response } from './s3-response.ts';
import { upload } from './s3-upload.ts';
import { parseListing } from './s3-xml.ts';

const PAGE_KEYS = 1_000;
const PAGES_MAX = 1_000;

export class S3Bucket implements BucketClient {
  keepsVersions = false;
  readonly #client: S3Client;
  /** Empty, or ends with a slash. */
  readonly #prefix: string;

  constructor(
    address: S3Address,
    clock: Clock = systemClock,
    private readonly pageKeys = PAGE_KEYS,
  ) {
    this.#client = new S3Client(address, clock);
    const segments = (address.prefix ?? '').split('/').filter((segment) => segment !== '');
    this.#prefix = segments.map((segment) => `${segment}/`).join('');
  }

  put(name: string, content: ObjectContent): Promise<void> {
    return upload(this.#client, this.#prefix + name, content);
  }

  read(name: string, ranges: readonly ByteRange[], signal?: AbortSignal): Promise<Uint8Array[]> {
    return Promise.all(ranges.map((range) => this.#readRange(name, range, signal)));
  }

  list(folder: string): Promise<StoredObject[]> {
    return this.#listFrom(`${folder}/`);
  }

  async delete(name: string): Promise<void> {
    const response = await this.#client.send({ method: 'DELETE', key: this.#prefix + name });
    const isDeleted = response.status < 300 && response.body.length === 0;
    if (!isDeleted && errorCodeOf(response) !== 'NoSuchKey') throw responseFault(response);
    // While versioning is suspended, the delete marker has the version "null", and replaces the object.
    const markerVersion = response.headers['x-amz-version-id'] ?? 'null';
    this.keepsVersions = markerVersion !== 'null';
  }

  async close(): Promise<void> {
    this.#client.close();
  }

  async #readRange(name: string, range: ByteRange, signal?: AbortSignal): Promise<Uint8Array> {
    if (range.size === 0) return new Uint8Array(0);
    const response = await this.#client.send({ method: 'GET', key: this.#prefix + name, range, signal });
    if (hasRange(response, range)) return response.body;
    const mayBeLost = [200, 206, 416].includes(response.status) || errorCodeOf(response) === 'NoSuchKey';
    throw mayBeLost ? await this.#confirmLoss(name, range, signal) : responseFault(response);
  }

  async #confirmLoss(name: string, { offset, size }: ByteRange, signal?: AbortSignal): Promise<Fault> {
    const listed = await this.#listFrom(name, signal);
    const object = listed.find((one) => one.name === name);
    if (object === undefined) return corruptBlock(name, 'its object is missing');
    if (object.bytes < offset + size) return corruptBlock(name, 'its object is truncated');
    return bucketUnavailable(
      'the server lists the object, but did not return the range; check the server and any proxy',
    );
  }

  /** Lists the objects whose names begin with `start` and have no further slash. */
  async #listFrom(start: string, signal?: AbortSignal): Promise<StoredObject[]> {
    const first = {
      'list-type': '2',
      prefix: this.#prefix + start,
      delimiter: '/',
      'max-keys': String(this.pageKeys),
    };
    const sizes = new Map<string, number>();
    let query: Record<string, string> = first;
    for (let page = 0; page < PAGES_MAX; page++) {
      const response = await this.#client.send({ method: 'GET', key: '', query, signal });
      if (response.status !== 200) throw responseFault(response);
      const { objects, next } = parseListing(response.body.toString());
      // A key that ends with a slash marks a folder.
      for (const { name, bytes } of objects)
        if (name.startsWith(first.prefix) && !name.endsWith('/'))
          sizes.set(name.slice(this.#prefix.length), bytes);
      if (next === undefined) return Array.from(sizes, ([name, bytes]) => ({ name, bytes }));
      query = { ...first, 'continuation-token': next };
    }
    throw bucketUnavailable(`the listing exceeds ${PAGES_MAX} pages; use a prefix that has no other objects`);
  }
}

/** A server may return 200 for a range that is the whole object. */
function hasRange({ status, headers, body }: S3Response, { offset, size }: ByteRange): boolean {
  if (body.length !== size) return false;
  if (status === 200) return offset === 0 && headers.etag !== undefined;
  return status === 206 && (headers['content-range'] ?? '').startsWith(`bytes ${offset}-`);
}
