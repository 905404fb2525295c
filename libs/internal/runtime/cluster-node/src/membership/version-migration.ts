/**
 * Migrates a cluster of a version below the minimum while its brokers start. All its brokers must have been
 * upgraded together, because this release speaks none of their former protocols.
 *
 * Tested by apps/e2e/src/upgrade/version-migration.e2e.spec.ts.
 */
import { migrateCluster, needsMigration } from '@ringwatch/cluster';
import { sleep, toFault, type Clock, type Fault, type Logger } from '@ringwatch/kernel';
import type { ControlGroup } from './control-group.ts';
import type { OtherBrokers } from './other-brokers.ts';
import { outdatedPeerFault } from './outdated-peer.ts';

export interface VersionMigrationOptions {
  readonly others: OtherBrokers;
  /** The time after which absent members count as lost. */
  readonly offlineMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called if an outdated peer appears before the migration has ended. The process must exit. */
  readonly onRefused: (fault: Fault) => void;
}

const RETRY_MS = 100;
const LOG_EVERY_MS = 5_000;

/**
 * Resolves when the cluster has migrated, or when its control group has had no quorum for `offlineMs`. The
 * start must continue then, because `ringwatch recover` needs the listeners. The reconciler migrates later.
 */
export async function awaitMigration(control: ControlGroup, options: VersionMigrationOptions): Promise<void> {
  const { others, clock, logger, onRefused } = options;
  if (!needsMigration(control.state)) return;
  const from = control.state.clusterVersion;
  logger.info({ from }, 'migrating the cluster; this needs a majority of its brokers');
  others.onOutdated((member) => {
    if (needsMigration(control.state)) onRefused(outdatedPeerFault(member));
  });
  // The log may name members that the first greeting did not reach.
  await others.greetAll();
  const untilMs = clock.monotonicMs() + options.offlineMs;
  let loggedMs = clock.monotonicMs();
  while (needsMigration(control.state)) {
    if (clock.monotonicMs() > untilMs) {
      const remedy = 'start the other brokers, or run "ringwatch recover" if they are lost';
      return logger.warn({ from }, `cannot migrate the cluster without a majority of its brokers; ${remedy}`);
    }
    await migrateCluster(control).catch((error: unknown) => {
      if (clock.monotonicMs() - loggedMs < LOG_EVERY_MS) return;
      loggedMs = clock.monotonicMs();
      logger.info({ fault: toFault(error).message }, 'the migration waits for the other brokers');
    });
    await sleep(clock, RETRY_MS);
  }
  logger.info({ from, to: control.state.clusterVersion }, 'migrated the cluster');
}
