/** Sends one frame of the live protocol on a new socket and returns the gateway's response. */
import { on } from 'node:events';
import type { ClientFrame } from '@ringwatch/live';
import { WebSocket } from 'ws';

/** Frames about the gateway itself, which may arrive at any time. */
const UNASKED = ['status', 'settings'];
const LAST_NONCE = -1;

/**
 * Returns the status that rejected the socket, or the type of the response (with ` of db` appended if it
 * mentions those hosts), or '' for a frame without a response.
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
        // A subscription's snapshot may arrive after the pong.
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
