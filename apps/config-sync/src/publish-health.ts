/** Exposes the state of the source of truth to the health checks. */
import { abbreviateList } from '@ringwatch/config-store';
import { idOf } from '@ringwatch/config-store/internal';
import { publishChecks, READINESS } from '@ringwatch/health';
import { systemClock } from '@ringwatch/kernel/system';
import type { ServiceProcess } from '@ringwatch/service';
import type { OpenConfigStore } from './open-config-store.ts';

export function publishHealth({ metrics, readiness }: ServiceProcess, opened: OpenConfigStore): void {
  const { sourceRecord } = opened;
  readiness.watchProblem(READINESS.former, () => describeFormerConsul(sourceRecord.formerConsul));
  readiness.watchProblem(READINESS.lost, () => describeLoss(opened));
  const help = '1 while config-sync runs without the Consul that it has used';
  metrics.gauges('ringwatch_config_former_consul', help, ['address'], () => {
    const address = sourceRecord.formerConsul;
    return address === undefined ? [] : [[{ address }, 1]];
  });
  publishChecks(metrics, systemClock, () => ({
    configSyncs: [{ name: 'config-sync', ...readiness.report() }],
  }));
}

function describeFormerConsul(address: string | undefined): string | undefined {
  if (address === undefined) return undefined;
  return (
    `the configuration was in Consul${address && ` at ${address}`}, and the embedded store may lack its ` +
    `dashboards and rules; to return, run "ringwatch start --consul ${address || 'URL'}", or give ` +
    'config-sync --consul-url (RINGWATCH_CONSUL_URL); to stay, run "ringwatch config refill" and ' +
    '"ringwatch config merge --dismiss"'
  );
}

/** The documents of an omitted Consul are not lost. */
function describeLoss({ store, embedded, sourceRecord }: OpenConfigStore): string | undefined {
  const ids = store.lostDocuments.map(idOf);
  if (ids.length === 0 || sourceRecord.formerConsul !== undefined) return undefined;
  const source = embedded === undefined ? 'Consul has lost' : "config-sync's embedded store lacks";
  const remedy = 'run "ringwatch config refill" to restore them, or "ringwatch config delete" to remove one';
  return `${source} documents that are still in force (${abbreviateList(ids)}); ${remedy}`;
}
