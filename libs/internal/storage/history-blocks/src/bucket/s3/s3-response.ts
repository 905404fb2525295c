/** Turns a failed S3 request into a fault that names the cause and the remedy. */
import type { IncomingHttpHeaders } from 'node:http';
import type { Fault } from '@ringwatch/kernel';
import { bucketFull, bucketUnavailable, bucketUnreachable } from '../bucket-fault.ts';
import { elementText } from './s3-xml.ts';

export interface S3Response {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

const REMEDIES = new Map([
  ['NoSuchBucket', 'create the bucket, or correct its name'],
  ['InvalidAccessKeyId', 'correct the access key'],
  ['SignatureDoesNotMatch', 'correct the secret key, and check that no proxy changes the Host header'],
  ['AccessDenied', 'allow this key or role to list the bucket, and to get, put and delete its objects'],
  ['ExpiredToken', 'renew the session token'],
  ['RequestTimeTooSkewed', 'synchronize the clock of this machine'],
  ['AuthorizationHeaderMalformed', "set the bucket's region"],
  ['InvalidObjectState', 'restore the object from its archive storage class'],
  ['NoSuchUpload', 'retry the upload'],
]);
const FULL = /Quota|StorageFull/;
const TOKEN_CODES = ['ExpiredToken', 'InvalidToken', 'TokenRefreshRequired'];
const GATEWAY_STATUSES = [502, 503, 504];
const TRANSIENT_CODE_STATUSES = new Map([
  ['InternalError', 500],
  ['RequestTimeout', 400],
  ['ServiceUnavailable', 503],
  ['SlowDown', 503],
]);

/** Returns the code of an S3 error document. Its message is never shown, because it may quote keys. */
export function errorCodeOf({ body }: S3Response): string | undefined {
  const code = elementText(body.toString(), 'Error', 'Code');
  return /^[\w.]{1,64}$/.test(code ?? '') ? code : undefined;
}

/** Gives a transient error its usual status. S3 sends status 200 before it has completed an upload. */
export function withErrorStatus(response: S3Response): S3Response {
  if (response.status !== 200) return response;
  const status = TRANSIENT_CODE_STATUSES.get(errorCodeOf(response) ?? '');
  return status === undefined ? response : { ...response, status };
}

/** S3 refuses keys with status 403, but session tokens with 400. */
export function isAccessRefused(response: S3Response): boolean {
  if (response.status === 400) return TOKEN_CODES.includes(errorCodeOf(response) ?? '');
  return response.status === 403;
}

export function isThrottled({ status }: S3Response): boolean {
  return status === 429 || status === 503;
}

export function isTransient(response: S3Response): boolean {
  const { status } = response;
  if (status === 400) return errorCodeOf(response) === 'RequestTimeout';
  return status === 429 || status === 500 || GATEWAY_STATUSES.includes(status);
}

export function responseFault(response: S3Response): Fault {
  const { status } = response;
  const code = errorCodeOf(response);
  const problem = `the server returned HTTP ${status} ${code ?? 'without an S3 result'}`;
  if (status === 507 || FULL.test(code ?? ''))
    return bucketFull(
      `${problem}; free some space or raise the quota, or shorten the retention and run ` +
        'ringwatch retention apply',
    );
  const detail = `${problem}; ${REMEDIES.get(code ?? '') ?? remedyOf(withErrorStatus(response))}`;
  return GATEWAY_STATUSES.includes(status) ? bucketUnreachable(detail) : bucketUnavailable(detail);
}

export function connectionFault(host: string, error: unknown): Fault {
  const { code, message } = error as NodeJS.ErrnoException;
  const remedy = /CERT|SIGNATURE/.test(code ?? '')
    ? "check the server's certificate, install its CA on this machine, or name it in NODE_EXTRA_CA_CERTS"
    : 'check the endpoint, the server and the network';
  return bucketUnreachable(`the request to ${host} failed (${code ?? message}); ${remedy}`, error);
}

function remedyOf({ status, headers }: S3Response): string {
  if (status >= 500 || status === 429) return 'check the health and the load of the server';
  if (status === 413) return 'let the proxy accept request bodies of 8 MiB';
  if (status < 300 || status >= 400)
    return 'check that the endpoint serves the S3 API, and any proxy before it';
  const [region] = /^[\w-]{1,64}$/.exec(String(headers['x-amz-bucket-region'] ?? '')) ?? ['of the bucket'];
  return `redirects are not followed, so use the endpoint of the region ${region}`;
}
