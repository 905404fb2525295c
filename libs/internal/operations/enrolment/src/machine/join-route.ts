/** Chooses between a direct connection to the server and a tunnel through an HTTP proxy. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { parseHostPort } from '@ringwatch/kernel';
import { openTunnel, selectProxy } from '@ringwatch/scrape';

const CONNECT_MS = 5_000;

/** The proxy variables of the join command. An empty text is an unset variable. */
export interface ProxyVariables {
  readonly url: string;
  readonly noProxy: string;
}

export interface Route {
  /** Undefined for direct connections. */
  readonly proxy: URL | undefined;
  /** Messages for the user. */
  readonly lines: readonly string[];
}

/** Reads the variables as curl does, which has downloaded the package. */
export function readProxyVariables(env: NodeJS.ProcessEnv): ProxyVariables {
  const read = (name: string): string => env[name.toLowerCase()] || env[name] || '';
  // For curl, white space separates entries too, and ".example.com" includes "example.com".
  const exceptions = read('NO_PROXY').split(/[\s,]+/);
  return {
    url: read('HTTPS_PROXY') || read('ALL_PROXY'),
    noProxy: exceptions.map((entry) => entry.replace(/^\./, '')).join(','),
  };
}

/** Returns undefined if no proxy applies to `server`, or if the proxy is not an HTTP proxy. */
export function findProxy(server: URL, { url, noProxy }: ProxyVariables): URL | undefined {
  try {
    return selectProxy(server, { http: '', https: url, noProxy });
  } catch {
    return undefined;
  }
}

/** Describes the remedy for a failed connection to `server`. */
export function adviseOnRoute(server: URL, variables: ProxyVariables): string {
  const proxy = findProxy(server, variables);
  if (proxy !== undefined)
    return `allow ${server.host} in the proxy ${proxy.host}, or add ${server.hostname} to NO_PROXY`;
  const isUnsupported = findProxy(server, { ...variables, url: variables.url && 'any' }) !== undefined;
  if (!isUnsupported) return 'check the address and the firewall';
  const shown = variables.url.replace(/(?<=:\/\/).*@|^[^/]*@/s, '');
  return `the proxy ${shown} was not used; set HTTPS_PROXY to an http:// or https:// proxy`;
}

/** Returns the agent's route: `proxy`, unless only direct connections reach a broker. */
export async function chooseRoute(brokers: readonly string[], proxy: URL | undefined): Promise<Route> {
  const failures = await probe(brokers, proxy);
  const blocked = [...failures.keys()].join(', ');
  if (proxy === undefined) {
    const warning = `warning: cannot connect to ${blocked}; open these ports in the server's firewall`;
    return { proxy, lines: failures.size === 0 ? [] : [warning] };
  }
  const notice = `the agent connects through the proxy ${proxy.host}`;
  const [cause] = failures.values();
  if (cause === undefined) return { proxy, lines: [notice] };
  if (failures.size === brokers.length) {
    const directFailures = await probe(brokers, undefined);
    if (directFailures.size < brokers.length)
      return { proxy: undefined, lines: [`the agent connects directly, because ${cause}`] };
  }
  const remedy = "allow these ports in the proxy and in the server's firewall";
  return { proxy, lines: [notice, `warning: cannot connect to ${blocked}: ${cause}; ${remedy}`] };
}

/**
 * Counts the addresses at which the server of `authority` responds, directly or through `proxy`. An open port
 * is no proof, because a router may forward it to another service.
 */
export async function countWorking(
  addresses: readonly string[],
  proxy: URL | undefined,
  authority: string,
): Promise<number> {
  const routes = new Set([proxy, undefined]);
  const attempts = addresses.map((address) =>
    Promise.any(routes.values().map((route) => verifyServer(address, route, authority))),
  );
  const outcomes = await Promise.allSettled(attempts);
  return outcomes.filter(({ status }) => status === 'fulfilled').length;
}

async function verifyServer(address: string, proxy: URL | undefined, ca: string): Promise<void> {
  const socket = await openConnection(address, proxy);
  // The CA identifies the server.
  const secured = connectTls({ socket, ca, ALPNProtocols: ['h2'], checkServerIdentity: () => undefined });
  try {
    await once(secured, 'secureConnect', { signal: AbortSignal.timeout(CONNECT_MS) });
  } finally {
    secured.destroy();
  }
}

/** Returns whether a direct TCP connection to `host:port` succeeds. */
export async function isReachable(address: string): Promise<boolean> {
  const failures = await probe([address], undefined);
  return failures.size === 0;
}

/** @throws an error that names the proxy. */
export async function openServerTunnel(proxy: URL, server: URL): Promise<Socket> {
  const signal = AbortSignal.timeout(CONNECT_MS);
  try {
    return await openTunnel(proxy, server, {}, signal);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    // The message of a refusal names the proxy already.
    if (code === undefined) throw error;
    const problem = signal.aborted
      ? `opened no tunnel within ${CONNECT_MS} ms`
      : `failed: ${message || code}`;
    throw new Error(`the proxy ${proxy.host} ${problem}`, { cause: error });
  }
}

/** Returns the error message of each address that accepts no connection. */
async function probe(addresses: readonly string[], proxy: URL | undefined): Promise<Map<string, string>> {
  const attempts = addresses.map(async (address): Promise<[string, string][]> => {
    try {
      const socket = await openConnection(address, proxy);
      socket.destroy();
      return [];
    } catch (error) {
      return [[address, (error as Error).message]];
    }
  });
  return new Map((await Promise.all(attempts)).flat());
}

async function openConnection(address: string, proxy: URL | undefined): Promise<Socket> {
  const target = parseHostPort(address);
  if (target === undefined) throw new Error('the address is not host:port');
  if (proxy !== undefined) return openServerTunnel(proxy, new URL(`https://${address}`));
  const socket = connect({ ...target, signal: AbortSignal.timeout(CONNECT_MS) });
  await once(socket, 'connect');
  return socket;
}
