/** The published dashboard Node Exporter Full, from the corpus that `ECOSYSTEM_DIR` names. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { send } from './api-client.ts';

const PATH = 'dashboards/rfmoz+grafana-dashboards/prometheus/node-exporter-full.json';

interface Target {
  readonly expr: string;
  readonly hide?: boolean;
  readonly instant?: boolean;
}

export interface Panel {
  readonly type: string;
  readonly title: string;
  readonly panels?: readonly Panel[];
  readonly targets?: readonly Target[];
}

interface Dashboard {
  readonly panels: readonly Panel[];
  readonly templating: { readonly list: readonly { type: string; name: string; query: { query: string } }[] };
}

/** Returns the visible queries of each panel. Each variable has the first value that `url` lists. */
export async function openNodeExporterFull(
  corpusFolder: string,
  url: string,
  rateInterval: string,
): Promise<{ readonly panels: readonly Panel[]; readonly choices: readonly (readonly string[])[] }> {
  const dashboard = JSON.parse(readFileSync(join(corpusFolder, PATH), 'utf8')) as Dashboard;
  const variables = new Map<string, string | undefined>([['__rate_interval', rateInterval]]);
  const fill = (text: string): string =>
    text.replaceAll(/\$(\w+)/g, (whole, name: string) => variables.get(name) ?? whole);
  const choices: string[][] = [];
  for (const { type, name, query } of dashboard.templating.list) {
    if (type !== 'query') continue;
    const [, selector = '', label] = /^label_values\((.*), (\w+)\)$/.exec(fill(query.query)) ?? [];
    const { body } = await send(url, { path: `label/${label}/values`, params: { 'match[]': selector } });
    const values = body.data as string[];
    choices.push(values);
    variables.set(name, values[0]);
  }
  const fillTarget = (target: Target): Target => ({ ...target, expr: fill(target.expr) });
  const fillPanel = ({ type, title, targets = [] }: Panel): Panel => ({
    type,
    title,
    targets: targets.filter(({ expr, hide }) => expr && hide !== true).map(fillTarget),
  });
  const panels = dashboard.panels.flatMap((panel) => (panel.type === 'row' ? (panel.panels ?? []) : panel));
  return { panels: panels.map(fillPanel), choices };
}
