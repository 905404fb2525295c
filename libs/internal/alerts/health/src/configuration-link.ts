/** Judges whether a change of the configuration can reach a broker or a gateway. */
import { withoutCredentials } from './backends.ts';

export interface ConfigurationLink {
  /** Consul, or a config-sync with the embedded store. */
  readonly consulUrl: string | undefined;
  /** The sources that the process follows, and the documents that it has read from them or has saved. */
  readonly reader: { readonly sources: readonly unknown[]; readonly documents: readonly unknown[] };
  /** Whether the process was given the address of a config-sync, or has ever found one. */
  readonly knowsConfigSync: boolean;
}

const FLAG = '--consul-url (RINGWATCH_CONSUL_URL)';

/**
 * Returns why the process has no configuration, or undefined if it has one. An empty source counts only if a
 * config-sync is known, because any Consul or Redis looks like an empty source.
 */
export function describeUnconfigured(link: ConfigurationLink): string | undefined {
  const { consulUrl, reader, knowsConfigSync } = link;
  if (reader.sources.length > 0 && (knowsConfigSync || reader.documents.length > 0)) return undefined;
  const effect = 'no setting or rule reaches this process';
  if (consulUrl === undefined)
    return `${effect}; set ${FLAG} to the Consul of config-sync, or else to config-sync itself`;
  return (
    `${effect}, because no config-sync is known at ${withoutCredentials(consulUrl)}; start config-sync, ` +
    `or set ${FLAG} to the store that it uses`
  );
}
