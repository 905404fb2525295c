/** HTTP requests with JSON bodies and responses. */

export function requestOf(method: string, body: unknown): RequestInit {
  if (body === undefined) return { method };
  return { method, body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
}

export async function request(url: string, method = 'GET', body?: unknown): Promise<unknown> {
  const response = await fetch(url, requestOf(method, body));
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${url} failed with ${response.status}: ${text}`);
  return text === '' ? undefined : JSON.parse(text);
}

/** Like {@link request}, but returns an error response too. */
export async function exchange(
  url: string,
  method = 'GET',
  body?: unknown,
  headers: Readonly<Record<string, string>> = {},
): Promise<{ status: number; body: Record<string, unknown> }> {
  const type: Record<string, string> = body === undefined ? {} : { 'content-type': 'application/json' };
  const response = await fetch(url, { ...requestOf(method, body), headers: { ...type, ...headers } });
  return { status: response.status, body: (await response.json()) as Record<string, unknown> };
}
