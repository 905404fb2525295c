/** Checks that each library is in its folder, and imports from no higher domain. See libs/README.md. */
import type { ProjectGraph } from 'nx/src/devkit-exports.js';

/** From the highest domain to the lowest. */
export const DOMAINS: readonly string[] = [
  'testing',
  'operations',
  'runtime',
  'query',
  'alerts',
  'view',
  'collect',
  'protocols',
  'storage',
  'state',
  'model',
  'platform',
];

/** Returns a message for each violation. The imports of specs and benchmarks count too. */
export function checkDomains(graph: Pick<ProjectGraph, 'nodes' | 'dependencies'>): string[] {
  const messages: string[] = [];
  const domains = new Map<string, string>();
  for (const { name, data } of Object.values(graph.nodes)) {
    const { root, tags = [] } = data;
    if (!root.startsWith('libs/')) continue;
    const domain = DOMAINS.find((candidate) => tags.includes(`domain:${candidate}`));
    if (domain === undefined) {
      messages.push(`${name} has no known domain: tag; use one of ${DOMAINS.join(', ')}`);
      continue;
    }
    domains.set(name, domain);
    const folder = tags.includes('scope:public') ? `libs/${name}` : toInternalFolder(name, domain);
    if (root !== folder) messages.push(`${name} is in ${root}; move it to ${folder}, or change its tags`);
  }
  for (const { source, target, type } of Object.values(graph.dependencies).flat()) {
    const from = domains.get(source);
    const to = domains.get(target);
    if (type === 'implicit' || from === undefined || to === undefined) continue;
    if (DOMAINS.indexOf(to) < DOMAINS.indexOf(from))
      messages.push(`${source} must not import ${target}: the domain ${to} is above ${from}`);
  }
  return messages;
}

function toInternalFolder(name: string, domain: string): string {
  return domain === 'testing' ? 'libs/internal/testing' : `libs/internal/${domain}/${name}`;
}
