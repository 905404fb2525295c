/** A status page without scripts for a broker and its cluster, for use when no gateway runs. */
import type { Cluster } from '@ringwatch/contracts';

/** The readiness checks of `/readyz`. */
export type Checks = Readonly<Record<string, { readonly state: string; readonly detail?: string }>>;

const STYLE = `:root{color-scheme:light dark}body{font:14px/1.5 system-ui,sans-serif;margin:2rem}
table{border-collapse:collapse;margin:0 0 2rem}td,th{padding:.2rem 1rem .2rem 0;text-align:left}
th{font-weight:600}`;

export function statusPage(self: string, { members, partitions }: Cluster, checks: Checks): string {
  const addressOf = (id: string | undefined): string =>
    members.find((member) => member.id === id)?.addresses['http'] ?? 'none';
  const parts = Object.entries(checks).map(([name, { state, detail = '' }]) => [name, state, detail]);
  const brokers = members.map(({ id, state, zone, inMaintenance, addresses }) => {
    const led = partitions.filter(({ leader }) => leader === id).length;
    const votes = partitions.filter(({ replicas }) => replicas.includes(id)).length;
    const present = inMaintenance && state === 'active' ? 'maintenance' : state;
    return [addresses['http'] ?? '', present, zone, String(led), String(votes)];
  });
  const places = partitions.map(({ leader, replicas, hosts }, partition) => {
    return [String(partition), addressOf(leader), replicas.map(addressOf).join(', '), String(hosts)];
  });
  return `<!doctype html><html lang="en"><meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>ringwatch broker</title><style>${STYLE}</style>
<h1>Broker ${escaped(addressOf(self))}</h1>${table(['part', 'state', ''], parts)}
<h2>Brokers</h2>${table(['address', 'state', 'zone', 'leads', 'votes'], brokers)}
<h2>Partitions</h2>${table(['partition', 'leader', 'voters', 'hosts'], places)}</html>`;
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const row = (cells: readonly string[], tag: string): string =>
    `<tr>${cells.map((cell) => `<${tag}>${escaped(cell)}</${tag}>`).join('')}</tr>`;
  return `<table>${row(head, 'th')}${rows.map((cells) => row(cells, 'td')).join('')}</table>`;
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}
