/** Credentials in the URL become basic authentication. A redirect is a failure, and is not followed. */
export async function postJson(address: string, body: string, signal: AbortSignal): Promise<number> {
  const url = new URL(address);
  const headers = new Headers({ 'content-type': 'application/json', 'user-agent': 'ringwatch' });
  if (url.username !== '' || url.password !== '') {
    const credentials = unescapeBuffer(`${url.username}:${url.password}`);
    headers.set('authorization', `Basic ${credentials.toString('base64')}`);
    [url.username, url.password] = ['', ''];
  }
  const response = await fetch(url, { method: 'POST', headers, body, signal, redirect: 'manual' }).catch(
    (error: Error) => {
      const { code, message } = (error.cause ?? error) as NodeJS.ErrnoException;
      throw new Error(`the request failed: ${code ?? message}`, { cause: error });
    },
  );
  await response.body?.cancel().catch(() => undefined);
  return response.status;
}

function unescapeBuffer(text: string): Buffer {
  const byteOf = (_: string, hex: string): string => String.fromCharCode(Number.parseInt(hex, 16));
  return Buffer.from(text.replaceAll(/%([\da-f]{2})/gi, byteOf), 'latin1');
}
