import { execFileSync } from 'node:child_process';
import type { Inventory } from '@ringwatch/deployment';
import { expect, test } from 'vitest';
import { formatReport } from './deploy-command.ts';

test('a shell reads the path of each printed command as one word', () => {
  const out = `team's "new" $site`;
  const inventory = { machines: [], redis: {}, consul: {} } as unknown as Inventory;
  const report = { out, changed: [], deleted: [], removals: [], warnings: [], dashboardUrl: '' };
  const commands = formatReport(inventory, report).matchAll(/ (?:bash|source) (.*)/g);
  const paths = Array.from(commands, ([, words]) =>
    execFileSync('sh', ['-c', `set -- ${words}; printf %s "$1"`], { encoding: 'utf8' }),
  );
  const scripts = ['redis/apply.sh', 'consul/apply.sh', 'push.sh', 'workstation.env'];
  expect(paths).toEqual(scripts.map((script) => `${out}/${script}`));
});
