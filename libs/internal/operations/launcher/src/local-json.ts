import { sendRequest } from '@ringwatch/kernel/system';

const TIMEOUT_MS = 3_000;

/** A token, and with `--listen` the CA. */
export interface LocalCredentials {
  readonly ca?: string;
  readonly token: string;
}

export type GetJson = (url: string) => Promise<unknown>;

/** Reads a JSON route of an app. Avoids `fetch`, whose implementation would stay in the launcher's memory. */
export async function getJson(url: string, credentials?: LocalCredentials): Promise<unknown> {
  const secured = credentials && {
    ca: credentials.ca,
    headers: { authorization: `Bearer ${credentials.token}` },
  };
  const { bytes } = await sendRequest(new URL(url), { ...secured, agent: false, timeoutMs: TIMEOUT_MS });
  return JSON.parse(bytes.toString());
}
