import type { ServerResponse } from 'node:http';
import { createParamDecorator, type ExecutionContext } from '@nestjs/common';
import type { FastifyReply } from 'fastify';

/** A handler parameter: an `AbortSignal` that aborts when the client disconnects before the response ends. */
export const ClientSignal = createParamDecorator((_data: unknown, context: ExecutionContext) =>
  disconnectSignal(context.switchToHttp().getResponse<FastifyReply>().raw),
);

export function disconnectSignal(response: ServerResponse): AbortSignal {
  // The client may have left while the request was queued.
  if (response.destroyed || response.req.socket.destroyed) return AbortSignal.abort();
  const disconnected = new AbortController();
  response.once('close', () => {
    if (!response.writableFinished) disconnected.abort();
  });
  return disconnected.signal;
}
