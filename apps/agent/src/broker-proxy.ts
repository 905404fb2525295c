/** Applies `--proxy-file`. Only an agent with that flag loads this module. */
import { readFileSync } from 'node:fs';
import { Fault, toFault, type Logger } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { addressOf, openTunnel, parseProxyUrl } from '@ringwatch/scrape';
import { tunnelAllChannels } from '@ringwatch/tls/grpc';

type Credentials = Parameters<typeof tunnelAllChannels>[0];

export interface ProxiedLink {
  readonly credentials: Credentials;
  /** Adds the proxy to each line, because a failed connection to it looks like a failed broker. */
  readonly logger: Logger;
  /** The proxy's `host:port`. */
  readonly proxy: string;
}

const TUNNEL_TIMEOUT_MS = 10_000;

/** @throws {Fault} `invalid_argument` if the file has no valid URL. */
export function connectThroughProxy(path: string, direct: Credentials, logger: Logger): ProxiedLink {
  const url = readProxyUrl(path);
  const proxy = url.host;
  const credentials = tunnelAllChannels(direct, addressOf(url), async (connection, address) => {
    const signal = AbortSignal.timeout(TUNNEL_TIMEOUT_MS);
    try {
      return await openTunnel(url, new URL(`https://${address}`), {}, signal, connection);
    } catch (error) {
      if (!signal.aborted) throw error;
      throw new Error(`the proxy ${proxy} opened no tunnel within ${TUNNEL_TIMEOUT_MS} ms`, { cause: error });
    }
  });
  const logAt = (level: keyof Logger) => (fields: object, message: string) =>
    logger[level]({ ...fields, proxy }, message);
  return {
    credentials,
    logger: { debug: logAt('debug'), info: logAt('info'), warn: logAt('warn'), error: logAt('error') },
    proxy,
  };
}

function readProxyUrl(path: string): URL {
  const refuse = (problem: string): Fault =>
    new Fault('invalid_argument', `cannot use --proxy-file (RINGWATCH_PROXY_FILE) ${path}: ${problem}`);
  let text: string;
  try {
    text = decodeText(readFileSync(path), { source: 'the file' });
  } catch (error) {
    throw refuse(toFault(error).detail);
  }
  const url = parseProxyUrl(text.trim());
  // The text is not shown, because it may have a password.
  if (url === undefined) throw refuse('expected one http:// or https:// URL');
  return url;
}
