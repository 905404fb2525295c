/** The bodies of frames. */
import { Metadata, status, type ServiceError, type StatusObject } from '@grpc/grpc-js';
import { z } from 'zod';
import { BODY_BYTES_MAX } from './frame-socket.ts';

export interface OpenedStream {
  readonly path: string;
  /** The address that the client has dialled, like `:authority` in HTTP/2. */
  readonly host: string;
  readonly metadata: Metadata;
}

const OPEN = z.object({ path: z.string(), host: z.string(), metadata: z.record(z.string(), z.string()) });

export function encodeRequest(path: string, message: Uint8Array): Buffer {
  const body = Buffer.allocUnsafe(1 + path.length + message.length);
  body[0] = path.length;
  body.write(path, 1, 'latin1');
  body.set(message, 1 + path.length);
  return body;
}

export function decodeRequest(body: Buffer): { readonly path: string; readonly message: Buffer } {
  const end = 1 + body.readUInt8(0);
  return { path: body.toString('latin1', 1, end), message: body.subarray(end) };
}

export function encodeOpen({ path, host, metadata }: OpenedStream): Buffer {
  return Buffer.from(JSON.stringify({ path, host, metadata: metadata.getMap() }));
}

/** @throws if the body is malformed, or has metadata that gRPC forbids. */
export function decodeOpen(body: Buffer): OpenedStream {
  const { path, host, metadata: fields } = OPEN.parse(JSON.parse(body.toString()));
  const metadata = new Metadata();
  for (const [name, value] of Object.entries(fields)) metadata.set(name, value);
  return { path, host, metadata };
}

export function encodeCredit(bytes: number): Buffer {
  const body = Buffer.allocUnsafe(4);
  body.writeUInt32LE(bytes);
  return body;
}

export function decodeCredit(body: Buffer): number {
  return body.readUInt32LE(0);
}

export function encodeStatus({ code, details, metadata }: StatusObject): Buffer {
  return Buffer.from(JSON.stringify({ code, details, trailers: metadata.getMap() }));
}

export function decodeStatus(body: Buffer): ServiceError {
  const { code, details, trailers } = JSON.parse(body.toString()) as {
    readonly code: status;
    readonly details: string;
    readonly trailers: Readonly<Record<string, string>>;
  };
  const error = serviceError(code, details);
  for (const [name, value] of Object.entries(trailers)) error.metadata.set(name, value);
  return error;
}

export function tooLargeStatus({ length }: Buffer): ServiceError {
  const details = `the message has ${length} bytes, and the limit is ${BODY_BYTES_MAX}`;
  return serviceError(status.RESOURCE_EXHAUSTED, details);
}

/** An error as grpc-js raises it, so that callers handle both transports alike. */
export function serviceError(code: status, details: string): ServiceError {
  return Object.assign(new Error(details), { code, details, metadata: new Metadata() });
}
