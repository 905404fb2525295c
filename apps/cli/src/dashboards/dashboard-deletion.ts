/** `ringwatch dashboards delete`. */
import { RINGWATCH } from '@ringwatch/config-store/internal';
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { asLines, Failure, plural, type BrokerApi } from '@ringwatch/operator-client';
import type { CommandContext } from '../command-context.ts';
import { confirmRemoval, type DeletionFlags } from '../confirm.ts';
import { requestGateway } from '../query/gateway-flag.ts';

interface Saved {
  readonly key: string;
  readonly version: string;
  readonly title: string;
}

const UNDO = 'For 24 hours, "ringwatch config rollback dashboards/KEY" restores a dashboard.';

/** Each deletion requires the version of the preview, so a dashboard that was saved meanwhile stays. */
export async function deleteDashboards(
  gateway: BrokerApi,
  given: readonly string[],
  { dryRun = false, yes = false }: DeletionFlags,
  print: CommandContext['print'],
): Promise<void> {
  const matched = [...new Set(given)];
  const dashboards: Saved[] = [];
  for (const key of matched) dashboards.push(await readSaved(gateway, key));
  const preview = asLines(dashboards.map(({ key, title }) => `would delete ${key}: ${title}`));
  if (dryRun) return print({ dryRun, matched, deleted: [] }, preview);
  const question = `Delete ${plural(matched.length, 'dashboard')}?`;
  if (!yes) await confirmRemoval('deleting dashboards', preview, question);
  const deleted: string[] = [];
  try {
    for (const { key, version } of dashboards) {
      await requestGateway(gateway, 'DELETE', `dashboards/${key}?version=${version}`);
      deleted.push(key);
    }
  } finally {
    print({ dryRun, matched, deleted }, asLines(deleted.map((key) => `deleted ${key}`)));
    if (deleted.length > 0) process.stderr.write(asLines([UNDO]));
  }
}

async function readSaved(gateway: BrokerApi, key: string): Promise<Saved> {
  RINGWATCH.checkKey('dashboards', key);
  const reading = requestGateway<GatewayResponses['getDashboard']>(gateway, 'GET', `dashboards/${key}`);
  const { version, value } = await reading.catch((error: Failure) => {
    if (error.reason !== 'document_missing') throw error;
    throw new Failure(`no saved dashboard has the key "${key}"; "ringwatch dashboards list" shows the keys`);
  });
  return { key, version, title: (value as Pick<Saved, 'title'>).title };
}
