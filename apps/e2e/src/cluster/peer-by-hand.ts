/** Builds the messages of a broker's Raft port and cluster port, independently of the broker's code. */
import { connect } from 'node:tls';
import type { CertificateTexts } from '@ringwatch/tls';

const KIND = { hello: 1, answer: 2, messages: 3 };
const HEARTBEAT = 7;
const HAS_TERM = 1;
/** Far above the term of any group in a test. */
const HIGH_TERM = 10_000;

/** The response to a hello whose node ID belongs to another certificate. */
export const OTHER_NAME = frame(KIND.answer, [6]);

/**
 * A hello, and for each group a heartbeat that would depose its leader:
 * docs/internals/formats/peer-frames.md. For node ids below 128.
 */
export function usurpation(clusterId: string, from: number, to: number, groups: readonly number[]): Buffer {
  const hello = [0, from, to, clusterId.length, ...Buffer.from(clusterId)];
  const heartbeats = groups.flatMap((group) => [HEARTBEAT, HAS_TERM, ...varint(group), ...varint(HIGH_TERM)]);
  return Buffer.concat([frame(KIND.hello, hello), frame(KIND.messages, heartbeats)]);
}

/** A request of Nest's TCP transport. */
export function command(pattern: string, data: unknown): Buffer {
  const json = JSON.stringify({ pattern, data, id: '1' });
  return Buffer.from(`${json.length}#${json}`);
}

/**
 * Sends `bytes` over TLS.
 * @returns the first bytes of the response, or none if the connection closes first.
 */
export function exchange(
  address: string,
  shown: CertificateTexts | undefined,
  bytes: Buffer,
): Promise<Buffer> {
  const { hostname: host, port } = new URL(`tls://${address}`);
  const own = shown && { cert: shown.certificate, key: shown.key };
  const socket = connect({ host, port: Number(port), rejectUnauthorized: false, ...own });
  socket.on('error', () => undefined).write(bytes);
  return new Promise<Buffer>((resolve) => {
    socket.once('data', resolve).once('close', () => resolve(Buffer.alloc(0)));
  }).finally(() => socket.destroy());
}

function varint(value: number): readonly number[] {
  return value < 128 ? [value] : [(value % 128) + 128, ...varint(value >> 7)];
}

function frame(kind: number, body: readonly number[]): Buffer {
  const bytes = Buffer.from([0, 0, 0, 0, 1, kind, ...body]);
  bytes.writeUInt32LE(body.length);
  return bytes;
}
