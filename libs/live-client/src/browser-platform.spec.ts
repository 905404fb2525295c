import { settle } from '@ringwatch/kernel/fake';
import { afterEach, expect, test, vi } from 'vitest';
import { platform } from './browser-platform.ts';

afterEach(() => void vi.unstubAllGlobals());

/** Opens a socket with a token, in a browser whose sign-in returns `status`. */
function openWithToken(status: number): { log: string[]; close: () => void } {
  const log: string[] = [];
  vi.stubGlobal('fetch', (url: URL, { body }: { body: string }) => {
    log.push(`${url.href} ${body}`);
    return Promise.resolve({ status });
  });
  vi.stubGlobal(
    'WebSocket',
    class extends EventTarget {
      constructor(url: string) {
        super();
        log.push(url);
      }
    },
  );
  const events = { message: () => undefined, closed: (code: number) => void log.push(`closed ${code}`) };
  const socket = platform.openSocket('wss://a/prefix/live', events, { token: 't' });
  return { log, close: () => socket.close() };
}

const SIGN_IN = 'https://a/prefix/api/v1/session {"token":"t"}';

test.each([
  ['a valid token is exchanged for a cookie before the socket opens', 204, 'wss://a/prefix/live'],
  ['an invalid token is reported with its status', 401, 'closed 401'],
])('%s', async (_claim, status, outcome) => {
  const { log } = openWithToken(status);
  await settle();
  expect(log).toEqual([SIGN_IN, outcome]);
});

test('no socket is opened after a close during the sign-in', async () => {
  const { log, close } = openWithToken(204);
  close();
  await settle();
  expect(log).toEqual([SIGN_IN, 'closed 0']);
});
