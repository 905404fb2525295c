/** Writes the files that describe a start. A refused start changes none of them. */
import { toFault } from '@ringwatch/kernel';
import { identifyProcess } from '@ringwatch/kernel/system';
import type { Endpoints } from '../endpoints.ts';
import { writeLastStart } from './last-start.ts';
import type { SecuredSystem } from '../listen/secured-system.ts';
import { findOperatorFlags, type LocalAccess } from '../local-access.ts';
import { brokerNames } from '../ports.ts';
import { ensureRecoveryKey } from './recovery-key.ts';
import { writeRunningRecord } from './running-record.ts';
import { recordExternalServers } from '../services/services-option.ts';
import { saveSettings } from '../settings/save-settings.ts';
import type { StartOptions } from '../start-options.ts';
import { receiversFileIn } from './watched-files.ts';

interface StartedSystem {
  readonly endpoints: Endpoints;
  readonly secured: SecuredSystem | undefined;
  readonly local: LocalAccess | undefined;
  readonly pidOf: (name: string) => number | undefined;
  readonly skipsUnsupportedJobs: boolean;
}

/** @returns the lines for the user. They include a failure, which must not stop the system. */
export async function recordStart(given: StartOptions, system: StartedSystem): Promise<string[]> {
  const { data, brokers, prometheusConfig, toSave } = given;
  const { endpoints, secured, local, pidOf, skipsUnsupportedJobs } = system;
  const lines = toSave === undefined ? [] : [await saveSettings(data, toSave)];
  try {
    recordExternalServers(data, given);
    await writeLastStart(given);
    await writeRunningRecord(data, {
      brokers: brokerNames(brokers).map((name) => endpoints.url(name)),
      gateway: endpoints.url('gateway'),
      configSync: endpoints.url('sync'),
      credentials: findOperatorFlags(system),
      accessFile: secured?.secrets.accessFile ?? local?.accessFile,
      receiversFile: given.receivers ?? receiversFileIn(data),
      prometheusConfig,
      skipsUnsupportedJobs,
      agent: identifyProcess(pidOf('agent') ?? 0),
    });
    await ensureRecoveryKey(data);
  } catch (error) {
    lines.push(`warning: cannot record this start in ${data}: ${toFault(error).detail}`);
  }
  return lines;
}
