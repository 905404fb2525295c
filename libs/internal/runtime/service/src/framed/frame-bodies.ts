/** The bodies of request and status frames. */
import { Metadata, type ServiceError, type status, type StatusObject } from '@grpc/grpc-js';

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

/** An error as grpc-js raises it, so that callers handle both transports alike. */
export function serviceError(code: status, details: string): ServiceError {
  return Object.assign(new Error(details), { code, details, metadata: new Metadata() });
}
