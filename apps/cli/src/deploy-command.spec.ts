import { execFileSync } from 'node:child_process';
import type { Inventory } from '@ringwatch/deployment';
import { expect, test } from 'vitest';
import { formatReport } from './deploy-command.ts';

const REPORT = {
  out: 'deployment',
  changed: [],
  deleted: [],
  removals: [],
  warnings: [],
  dashboardUrl: '',
  certificatesExpire: '2030-01-02T03:04:05.000Z',
};

test('the report names the day on which the certificates expire', () => {
  const inventory = { machines: [] } as unknown as Inventory;
  expect(formatReport(inventory, REPORT)).toContain('the certificates expire on 2030-01-02\n');
});

test('a shell reads the path of each printed command as one word', () => {
  const out = `team's "new" $site`;
  const inventory = { machines: [], redis: {}, consul: {} } as unknown as Inventory;
  const report = { ...REPORT, out };
  const commands = formatReport(inventory, report).matchAll(/ (?:bash|source) (.*)/g);
  const paths = Array.from(commands, ([, words]) =>
    execFileSync('sh', ['-c', `set -- ${words}; printf %s "$1"`], { encoding: 'utf8' }),
  );
  const scripts = ['redis/apply.sh', 'consul/apply.sh', 'push.sh', 'workstation.env'];
  expect(paths).toEqual(scripts.map((script) => `${out}/${script}`));
});
