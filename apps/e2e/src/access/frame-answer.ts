/** What a gateway answers to one frame of the live protocol, on a socket of its own. */
import { on } from 'node:events';
import type { ClientFrame } from '@ringwatch/live';
import { WebSocket } from 'ws';

/** About the gateway itself: they may come at any time. */
const UNASKED = ['status', 'settings'];
const LAST_NONCE = -1;

/**
 * The status with which the socket was refused; or the type of the answer, with ` of db` when it tells of
 * those hosts; or nothing, for a frame that has no answer.
 */
export async function answerTo(
  frame: ClientFrame,
  url: string,
  headers: Readonly<Record<string, string>>,
): Promise<string> {
  const socket = new WebSocket(url, { headers });
  const send = (said: ClientFrame): void => socket.send(JSON.stringify({ v: 1, ...said }));
  try {
    for await (const [data] of on(socket, 'message', { close: ['close'] })) {
      const { type, nonce } = JSON.parse(String(data)) as { readonly type: string; readonly nonce?: number };
      if (type === 'welcome') {
        send(frame);
        // A snapshot may come after it.
        if (frame.type !== 'subscribe') send({ type: 'ping', nonce: LAST_NONCE });
      } else if (nonce === LAST_NONCE) return '';
      else if (!UNASKED.includes(type)) return `${type}${/db-|hidden/.test(String(data)) ? ' of db' : ''}`;
    }
    return 'closed';
  } catch (error) {
    return (error as Error).message.replace('Unexpected server response: ', '');
  } finally {
    socket.close();
  }
}
