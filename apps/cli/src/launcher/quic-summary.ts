/** The gateway's QUIC port, and the launcher's summary of it. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { getJson } from './local-json.ts';
import type { Ports } from './ports.ts';

type Capabilities = Partial<GatewayResponses['getLiveCapabilities']>;

/** The UDP port has the number of the gateway's HTTP port, unless the variable overrides it. */
export function quicPortOf(ports: Ports, env: NodeJS.ProcessEnv): string {
  return env['RINGWATCH_QUIC_PORT'] || String(ports['gateway']);
}

/** Returns the address of the QUIC endpoint, or the gateway's reason why QUIC is off. */
export async function describeQuic(ports: Ports, env: NodeJS.ProcessEnv): Promise<string> {
  const url = `http://127.0.0.1:${ports['gateway']}/api/v1/live/capabilities`;
  const { transports } = (await getJson(url).catch(() => ({}))) as Capabilities;
  const reason = transports?.find(({ name }) => name === 'webtransport')?.reason;
  if (reason !== undefined) return `off, live updates use WebSocket: ${reason}`;
  const port = quicPortOf(ports, env);
  return `${port === '0' ? 'a free UDP port' : `UDP 127.0.0.1:${port}`}   live updates over WebTransport`;
}
