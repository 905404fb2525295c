/** A cross-origin page in the same browser that tries to use the session of the gateway's page. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { BrowserContext } from 'playwright-core';

/**
 * The page is on another port of the gateway's host. That is the worst case, because the browser sends the
 * cookie.
 * @returns the result of each attempt.
 */
export async function attackFromOtherOrigin(
  browser: BrowserContext,
  gateway: string,
  hostId: string,
): Promise<Readonly<Record<string, unknown>>> {
  const form = `<form method="post" action="${gateway}/api/v1/session"><button>Send</button></form>`;
  const server = createServer((_, response) => {
    response.writeHead(200, { 'content-type': 'text/html', connection: 'close' }).end(form);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const page = await browser.newPage();
  try {
    await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    const scripted = await page.evaluate(attempts, { gateway, hostId });
    // A form needs no preflight, so the gateway itself has to refuse it.
    const [posted] = await Promise.all([
      page.waitForResponse(`${gateway}/api/v1/session`),
      page.getByText('Send').click(),
    ]);
    const { reason } = (await posted.json()) as { readonly reason?: string };
    return { ...scripted, form: reason };
  } finally {
    await page.close();
    server.close();
  }
}

/** Runs in the page. */
async function attempts({ gateway, hostId }: { readonly gateway: string; readonly hostId: string }) {
  const ask = (method: string): Promise<string> =>
    fetch(`${gateway}/api/v1/hosts/${hostId}`, { method, credentials: 'include' }).then(
      ({ status }) => `answered ${status}`,
      () => 'blocked',
    );
  const live = await new Promise<string>((resolve) => {
    const socket = new WebSocket(`${gateway.replace('http', 'ws')}/live`);
    socket.addEventListener('message', () => resolve('answered'));
    socket.addEventListener('close', () => resolve('blocked'));
  });
  return { read: await ask('GET'), write: await ask('DELETE'), live };
}
