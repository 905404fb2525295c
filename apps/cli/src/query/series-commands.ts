/** `ringwatch series delete`: previews and deletes series through a gateway's Prometheus API. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { asLines, Failure, plural, tableCell, unixSeconds, type BrokerApi } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import type { CommandContext } from '../command-context.ts';
import { withTimeRange } from '../time-range.ts';
import { confirmPreview } from '../confirm.ts';
import {
  gatewayFailure,
  gatewayOf,
  gatewayOption,
  RESPONSE_MS_MAX,
  throwUnreachable,
  ADDRESS_REMEDY,
  type GatewayFlags,
} from './gateway-flag.ts';
import { addSeriesListCommand } from './series-list.ts';

interface Flags extends GatewayFlags {
  readonly start?: string;
  readonly end?: string;
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

type PreviewResponse = GatewayResponses['prometheusPreviewDeleteSeries'];
type Preview = PreviewResponse['data'];

export function addSeriesCommands(program: Command, context: CommandContext): void {
  const { api, print } = context;
  const series = program.command('series').description('list and delete series');
  addSeriesListCommand(series, context);
  const deletion = series
    .command('delete <selectors...>')
    .description(
      'delete the samples of the series that match any selector, after a preview and a confirmation',
    )
    .addOption(gatewayOption());
  withTimeRange(deletion, {
    start: 'default: the first sample',
    end: 'inclusive; default: the newest sample',
  })
    .option('-y, --yes', 'delete without confirmation')
    .option('--dry-run', 'print the preview and delete nothing')
    .action(async (selectors: string[], _: unknown, command: Command) => {
      const flags = command.optsWithGlobals<Flags>();
      const { dryRun = false, yes = false } = flags;
      const form = toForm(selectors, flags, Date.now());
      const gateway = await gatewayOf(flags, api);
      const { data: preview } = (await post(gateway, 'preview_delete_series', form)) as PreviewResponse;
      const text = describePreview(preview);
      if (dryRun || preview.hosts === 0) return print({ dryRun, deleted: false, ...preview }, text);
      if (!yes) await confirmPreview('deleting series', text, 'Delete these series?');
      await post(gateway, 'delete_series', form);
      const done = `deleted ${preview.series} series of ${plural(preview.hosts, 'host')}\n`;
      print({ dryRun, deleted: true, ...preview }, yes ? text + done : done);
    });
}

/** Both requests get the same absolute times. */
function toForm(selectors: readonly string[], flags: Flags, nowMs: number): URLSearchParams {
  const form = new URLSearchParams(selectors.map((selector): [string, string] => ['match[]', selector]));
  for (const bound of ['start', 'end'] as const) {
    const time = flags[bound];
    if (time !== undefined) form.set(bound, String(unixSeconds(time, nowMs)));
  }
  return form;
}

async function post(gateway: BrokerApi, route: string, form: URLSearchParams): Promise<unknown> {
  const { status, body } = await gateway
    .postForm(`/prometheus/api/v1/admin/tsdb/${route}`, form, RESPONSE_MS_MAX)
    .catch(throwUnreachable);
  const response = (body ?? {}) as { readonly status?: string; readonly error?: string };
  if (status === 204 || response.status === 'success') return body;
  if (response.status === 'error' && status !== 404) throw gatewayFailure(status, String(response.error));
  throw new Failure(`the server returned status ${status} and cannot delete series; ${ADDRESS_REMEDY}`);
}

function describePreview(preview: Preview): string {
  const { series, hosts, wholeReportHosts, derivedSeries, start, end, rollupStart, rollupEnd } = preview;
  const derived =
    derivedSeries === 0
      ? []
      : [
          `Computed series, which remain: ${derivedSeries} (aliases, or "up" of agents)`,
          "To delete an alias, select the agent's own series.",
        ];
  if (hosts === 0) return asLines(['no stored series match', ...derived]);
  const range = (from: string | null, until: string | null): string =>
    `from ${from ?? 'the first sample'} until ${until ?? 'the newest sample'}`;
  const widened = rollupStart !== start || rollupEnd !== end ? `: ${range(rollupStart, rollupEnd)}` : '.';
  return asLines([
    `Series: ${series}`,
    ...listExamples(preview.exampleSeries, series),
    `Hosts: ${hosts}`,
    ...listExamples(preview.exampleHosts, hosts),
    `Range: ${range(start, end)}`,
    `An hour that exists only as a rollup is deleted whole${widened}`,
    ...(wholeReportHosts === 0
      ? []
      : [`The reports of ${plural(wholeReportHosts, 'host')} are deleted whole.`]),
    ...derived,
  ]);
}

function listExamples(examples: readonly string[], count: number): string[] {
  const rest = count > examples.length ? [`and ${count - examples.length} more`] : [];
  return [...examples.map(tableCell), ...rest].map((line) => `  ${line}`);
}
