/** The `--consul-url` of a process that follows the configuration, and its default. */
import { formatHostPort, isLoopback } from '@ringwatch/kernel';
import { urlsField } from './common-fields.ts';

/** The default HTTP ports of the servers. */
export const HTTP_PORTS = { broker: 7101, configSync: 7201, gateway: 7301 } as const;

interface FollowerConfig {
  readonly consulUrl?: string | undefined;
  readonly listen: string;
  readonly httpPort: number;
  readonly certificates?: string | undefined;
}

export function consulUrlField(): ReturnType<typeof urlsField> {
  const field = urlsField(['http', 'https'], 'URL of Consul, or of a config-sync with the embedded store');
  const defaultText =
    `port ${HTTP_PORTS.configSync} of a loopback --listen address, ` +
    'for a process on its default HTTP port and without --certificates';
  return field.meta({ ...field.meta(), defaultText });
}

/**
 * Returns `--consul-url`, or else the config-sync beside a process on its default port. A process on another
 * port may belong to a second system, such as the trial of a restore, which must not use the first system's
 * buckets and rules.
 */
export function chooseConsulUrl(config: FollowerConfig, defaultHttpPort: number): string | undefined {
  const { consulUrl, listen, httpPort, certificates } = config;
  if (consulUrl !== undefined) return consulUrl;
  if (httpPort !== defaultHttpPort || !isLoopback(listen) || certificates !== undefined) return undefined;
  return `http://${formatHostPort(listen, HTTP_PORTS.configSync)}`;
}
