import { Readable } from 'node:stream';
import type { FastifyReply } from 'fastify';

/** A smaller body is copied into one buffer, which is faster than a stream. */
const STREAMED_BYTES_MIN = 256 * 1024;

/** Resolves when the body has left the gateway's memory. Until then, a query counts towards its limits. */
export async function sendPieces(
  reply: FastifyReply,
  headers: Readonly<Record<string, string>>,
  body: readonly Buffer[],
): Promise<void> {
  const bytes = body.reduce((sum, { length }) => sum + length, 0);
  await reply
    .headers({ ...headers, 'content-length': bytes })
    .send(bytes < STREAMED_BYTES_MIN ? Buffer.concat(body) : Readable.from(body));
}
