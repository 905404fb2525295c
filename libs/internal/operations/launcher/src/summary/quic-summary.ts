/** The gateway's QUIC port, and the launcher's summary of it. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import type { Endpoints } from '../endpoints.ts';
import type { GetJson } from '../local-json.ts';
import type { Ports } from '../ports.ts';

type Capabilities = Partial<GatewayResponses['getLiveCapabilities']>;

/** The UDP port has the number of the gateway's HTTP port, unless the variable overrides it. */
export function quicPortOf(ports: Ports, env: NodeJS.ProcessEnv): string {
  return env['RINGWATCH_QUIC_PORT'] || String(ports['gateway']);
}

/** Returns the address of the QUIC endpoint, or the gateway's reason why QUIC is off. */
export async function describeQuic(
  endpoints: Endpoints,
  env: NodeJS.ProcessEnv,
  get: GetJson,
): Promise<string> {
  const url = `${endpoints.url('gateway')}/api/v1/live/capabilities`;
  const { transports } = (await get(url).catch(() => ({}))) as Capabilities;
  const reason = transports?.find(({ name }) => name === 'webtransport')?.reason;
  if (reason !== undefined) return `off, live updates use WebSocket: ${reason}`;
  const port = quicPortOf(endpoints.ports, env);
  const address = endpoints.publicAddress('gateway').replace(/\d+$/, port);
  return `${port === '0' ? 'a free UDP port' : `UDP ${address}`}   live updates over WebTransport`;
}
