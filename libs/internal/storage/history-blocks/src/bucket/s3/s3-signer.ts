/** Builds the URLs of one S3 bucket, and signs requests with the current credentials. */
import type { Clock } from '@ringwatch/kernel';
import { AwsV4Signer } from 'aws4fetch';
import { LRUCache } from 'lru-cache';
import type { S3Address } from '../bucket-address.ts';
import { bucketUnavailable } from '../bucket-fault.ts';
import { readS3Credentials, type S3Credentials } from './s3-credentials.ts';

/** Credentials and signatures are reused for this long. */
const RELOAD_MS = 10_000;
const SIGNATURES_MAX = 1_000;
const AWS_REGION = /[.-]([a-z]{2}(?:-[a-z]+)+-\d+)\.(?:vpce\.)?amazonaws\.com(?:\.cn)?$/;

type Headers = Readonly<Record<string, string>>;

export class S3Signer {
  /** The URL of the bucket. */
  readonly root: URL;
  readonly #region: string;
  readonly #signingKeys = new Map<string, ArrayBuffer>();
  /** By path. A signature omits the range, so all reads of an object share it. */
  readonly #signatures = new LRUCache<string, Promise<Headers>>({ max: SIGNATURES_MAX });
  #credentials: S3Credentials | undefined;
  #loadedAtMs = -Infinity;
  /** The server's time minus this machine's time. */
  #skewMs = 0;

  /** @throws {Fault} `unavailable` for an invalid address. */
  constructor(
    private readonly address: S3Address,
    private readonly clock: Clock,
  ) {
    this.root = bucketUrl(address);
    this.#region = address.region ?? AWS_REGION.exec(this.root.hostname)?.[1] ?? 'us-east-1';
  }

  /** @param key empty for the bucket itself. */
  pathOf(key: string, query: Readonly<Record<string, string>> = {}): string {
    const segments = key.split('/');
    if (segments.includes('.') || segments.includes('..'))
      throw bucketUnavailable('the key has a segment "." or ".."; remove it');
    const path = this.root.pathname + segments.map(encode).join('/');
    const parameters = Object.entries(query).map(([name, value]) => `${name}=${encode(value)}`);
    return parameters.length === 0 ? path : `${path}?${parameters.join('&')}`;
  }

  /** Returns `headers` with those of the signature. @throws {Fault} `unavailable` without credentials. */
  sign(method: string, path: string, headers: Headers): Promise<Headers> {
    if (this.clock.monotonicMs() - this.#loadedAtMs >= RELOAD_MS) this.#refresh();
    if (method !== 'GET') return this.#sign(method, path, headers);
    const signature = this.#signatures.get(path) ?? this.#sign(method, path, {});
    this.#signatures.set(path, signature);
    return signature.then((signed) => ({ ...signed, ...headers }));
  }

  /** Dates later signatures by the server's clock. @param date the `Date` header of a response. */
  adoptTime(date: string | undefined): void {
    const serverMs = Date.parse(date ?? '');
    if (!Number.isNaN(serverMs)) this.#skewMs = serverMs - this.clock.nowMs();
  }

  /** Reads the credentials now. @throws {Fault} `unavailable` */
  reload(): void {
    this.#signatures.clear();
    this.#signingKeys.clear();
    this.#credentials = readS3Credentials(this.address.credentialsFile, this.address.variables);
  }

  /** The file may be missing while it is replaced, so the last valid credentials stay in use. */
  #refresh(): void {
    try {
      this.reload();
    } catch (error) {
      if (this.#credentials === undefined) throw error;
    }
    this.#loadedAtMs = this.clock.monotonicMs();
  }

  async #sign(method: string, path: string, headers: Headers): Promise<Headers> {
    const time = new Date(this.clock.nowMs() + this.#skewMs).toISOString();
    const signer = new AwsV4Signer({
      ...(this.#credentials as S3Credentials),
      method,
      url: this.root.origin + path,
      headers,
      datetime: `${time.slice(0, 19).replaceAll(/[-:]/g, '')}Z`,
      service: 's3',
      region: this.#region,
      cache: this.#signingKeys,
    });
    const signed = await signer.sign();
    return Object.fromEntries(signed.headers);
  }
}

function bucketUrl({ endpoint, bucket, addressing }: S3Address): URL {
  if (!/^https?:\/\/[^\s/@?#]+\/?$/i.test(endpoint) || !URL.canParse(endpoint))
    throw bucketUnavailable(
      'the endpoint is invalid; write http(s)://HOST[:PORT], without a path or a login',
    );
  if (!/^[a-z\d][\w.-]*$/i.test(bucket))
    throw bucketUnavailable('the name of the bucket is invalid; use letters, digits, dots and dashes');
  const { protocol, host } = new URL(endpoint);
  if (addressing !== 'virtual-host') return new URL(`${protocol}//${host}/${bucket}/`);
  const url = `${protocol}//${bucket}.${host}/`;
  if (!URL.canParse(url))
    throw bucketUnavailable(`virtual-host addressing needs a host name, not ${host}; use path addressing`);
  return new URL(url);
}

/** A signature covers the form in which only the unreserved characters of RFC 3986 are literal. */
function encode(text: string): string {
  return encodeURIComponent(text).replaceAll(/[^\w.~%-]/g, (char) => {
    return `%${Buffer.from(char).toString('hex').toUpperCase()}`;
  });
}
