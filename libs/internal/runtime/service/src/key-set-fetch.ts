/** Downloads an issuer's key set (JWKS) through the shared text and JSON readers. */
import { Fault } from '@ringwatch/kernel';
import { decodeText, parseJson } from '@ringwatch/kernel/text';

/** A key with its certificate chain has a few kilobytes, and an issuer publishes a few keys. */
export const KEY_SET_BYTES_MAX = 1024 * 1024;

/** A `fetch` for jose, which would otherwise read and parse a response of any size. */
export async function fetchKeySet(url: string, init: RequestInit): Promise<Response> {
  const response = await fetch(url, init);
  const source = `the key set at ${url}`;
  if (response.status !== 200 || response.body === null) {
    await response.body?.cancel();
    const location = response.headers.get('location');
    // A redirect is not followed, because the rules name the only URL that is trusted with the keys.
    const remedy = location === null ? '' : ` and redirects to ${location}; set "keys" to the final URL`;
    throw unusable(`${source} responds with HTTP ${response.status}${remedy}`);
  }
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of response.body as AsyncIterable<Uint8Array>) {
    bytes += chunk.length;
    if (bytes > KEY_SET_BYTES_MAX)
      throw unusable(`${source} exceeds the limit of ${KEY_SET_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  try {
    return Response.json(parseJson(decodeText(Buffer.concat(chunks), { source }), { source }));
  } catch (error) {
    throw error instanceof Fault ? unusable(error.detail) : error;
  }
}

/** A plain error, because a fault would be returned to the client, which must not learn the URL. */
function unusable(message: string): Error {
  return new Error(message);
}
