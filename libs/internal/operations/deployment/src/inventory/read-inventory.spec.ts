import { existsSync, readFileSync } from 'node:fs';
import { Fault } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { ONE_MACHINE, Workstation } from '../workstation.suite.ts';
import { readInventory } from './read-inventory.ts';

const withMachine = (fields: string): string => `${ONE_MACHINE}  m2: { ${fields} }\n`;
const withAgent = (fields: string): string => withMachine(`address: 10.0.0.2, apps: [agent], ${fields}`);
const read = (text: string) => readInventory(new Workstation().write('inventory.yaml', text));

test("the reference's example is valid, and a machine's settings are added to the shared ones", async () => {
  const page = readFileSync(new URL('../../../../../../docs/operations/deploy.md', import.meta.url), 'utf8');
  const { machines, warnings } = await read(/```yaml example\n([^]*?)```/.exec(page)?.[1] ?? '');
  expect(machines.map(({ ssh }) => ssh).slice(2)).toEqual(['root@10.0.0.3', 'admin@web-1.example']);
  expect(machines[1]?.apps.get('broker')?.get('store-bytes-max')).toBe('100GB');
  expect(machines[3]?.apps.get('agent')?.get('label')).toEqual(new Map([['role', 'web']]));
  expect(warnings).toEqual([expect.stringContaining('notifies nobody')]);
});

test.each([
  ['', /:1: cluster: the key is missing/],
  ['- m1', /:1: the inventory must be a mapping/],
  [`${ONE_MACHINE}machine: {}`, /:4: machine: unknown key; expected one of cluster, machines/],
  [`${ONE_MACHINE}---\ncluster: b`, /:5: a second YAML document/],
  [ONE_MACHINE.replace(' gateway,', ''), /:2: machines: no machine runs gateway/],
  [ONE_MACHINE.replace('m1', '../m1'), /:3: machines."..\/m1": invalid machine name/],
  [`${ONE_MACHINE}  M1: { address: 10.0.0.2, apps: [agent] }`, /:4: machines.M1: .* only in case/],
  [withMachine('address: 10.0.0.1, apps: [agent]'), /:4: machines.m2: "m1" has the address 10.0.0.1 too/],
  [
    withMachine('address: "db.example:22", apps: [agent]'),
    /m2.address: invalid value "db.example:22"; expected a host name or an IP/,
  ],
  [withMachine('address: "*.example", apps: [agent]'), /m2.address: invalid value/],
  [withMachine('address: 10.0.0.256, apps: [agent]'), /m2.address: invalid value/],
  [withMachine('address: localhost, apps: [agent]'), /replace the loopback address/],
  [withAgent('listen: db.example'), /m2.listen: invalid value "db.example"; expected an IP/],
  [withMachine('address: 0.0.0.0, apps: [agent]'), /invalid value "0.0.0.0"/],
  [withMachine('address: 10.0.0.2'), /:4: machines.m2.apps: the machine runs no app/],
  [withMachine('address: 10.0.0.2, apps: [brokers]'), /invalid value "brokers"; expected a list of/],
  [withMachine('address: 10.0.0.2, apps: [config-sync]'), /2 machines run config-sync.* add consul/],
  [withAgent('ssh: -oProxyCommand=x'), /m2.ssh: invalid value "-oProxyCommand=x"/],
  [withAgent('names: ["https://a"]'), /m2.names: invalid value "https:\/\/a"/],
  [withAgent('settings: { broker: {} }'), /the machine runs no broker/],
  [withAgent('settings: { agent: { scrape: "http://a" } }'), /m2.hosts: the agent reports for other hosts/],
  [withAgent('settings: { agent: { interval_ms: 5 } }'), /unknown flag; write it as interval-ms/],
  [withAgent('settings: { agent: { constructor: 5 } }'), /constructor: unknown flag/],
  [withAgent('settings: { agent: { interval-ms: 5s } }'), /invalid value "5s"; expected a number/],
  [withAgent('settings: { agent: { aliases: maybe } }'), /expected one of auto, on, off/],
  [withAgent('settings: { agent: { http-port: 0 } }'), /expected a port from 1 to 65535/],
  [withAgent('settings: { agent: { data-dir: /var/tmp/a } }'), /outside .*\/var\/tmp/],
  [withAgent('settings: { agent: { data-dir: "/a\\nUser=root" } }'), /invalid value "\/a\\nUser=root"/],
  [`${ONE_MACHINE}settings: { broker: { peers: [a] } }`, /peers: ringwatch deploy controls this flag/],
  [
    `${ONE_MACHINE}certificate-days: 1y`,
    /:4: certificate-days: invalid value "1y"; expected a number of days/,
  ],
  [`${ONE_MACHINE}certificate-days: 1826`, /from 7 to 1825/],
  [`${ONE_MACHINE}redis:`, /:4: redis.url: the key is missing/],
  [`${ONE_MACHINE}redis: { url: "redis://a:6379", ca-file: x }`, /ca-file: the URL has no TLS/],
  [`${ONE_MACHINE}consul: { url: "https://a", ca-file: x }`, /cannot read .*x: the file does not exist/],
  [`${ONE_MACHINE}consul: { url: "https://a", ca-file: inventory.yaml }`, /the file has no certificate/],
  [`${ONE_MACHINE}receivers: .`, /:4: receivers: cannot read .*: it is not a regular file/],
  [`${ONE_MACHINE}receivers: inventory.yaml`, /:4: receivers: .*:1: unknown field "cluster"/],
  [`${ONE_MACHINE}backup: { machine: m9, destination: /srv/b }`, /backup.machine: invalid value "m9"/],
  [`${ONE_MACHINE}backup: { machine: m1, destination: /tmp/b }`, /invalid value "\/tmp\/b".* outside/],
  [`${ONE_MACHINE}backup: { machine: m1, destination: "s3://bucket" }`, /s3-credentials-file: the key is/],
  [
    `${ONE_MACHINE}backup: { machine: m1, destination: "s3://bucket", s3-credential-source: container }`,
    /s3-credential-source: invalid value "container".*instance/,
  ],
])('an invalid inventory names the line and the cause, and writes nothing: %#', async (text, error) => {
  const workstation = new Workstation();
  await expect(workstation.deploy(text)).rejects.toThrow(error);
  expect(existsSync(workstation.out)).toBe(false);
});

test.each(['redis: { url: "redis://u:hunter2@a:6379" }', 'consul: { url: "https://u:hunter2@a" }'])(
  'an error does not quote the password in %s',
  async (line) => {
    const error = await read(ONE_MACHINE + line).catch((fault: unknown) => fault);
    expect(error).toBeInstanceOf(Fault);
    expect((error as Fault).message).toContain('login');
    expect((error as Fault).message).not.toContain('hunter2');
  },
);

test('an inventory has at most 1,000 machines and 1 MiB', async () => {
  const agents = Array.from(
    { length: 1_000 },
    (_, i) => `  a${i}: { address: "fd00::${i + 1}", apps: agent }\n`,
  );
  expect((await read(ONE_MACHINE + agents.slice(1).join(''))).machines).toHaveLength(1_000);
  await expect(read(ONE_MACHINE + agents.join(''))).rejects.toThrow('1001 machines exceed the limit of 1000');
  await expect(read(ONE_MACHINE.padEnd(2 ** 20 + 1))).rejects.toThrow('the limit is 1048576');
});

test('a pager whose hosts share an incident gets a warning, and keeps its grouping', async () => {
  const station = new Workstation();
  station.write('key', 'secret');
  station.write(
    'pager.yml',
    'receivers: [{ name: pager, type: pagerduty, routing_key_file: key, group_by: [alertname] }]',
  );
  const { warnings, receivers } = await readInventory(
    station.write('inventory.yaml', `${ONE_MACHINE}receivers: pager.yml`),
  );
  expect(warnings[0]).toMatch(/^receiver pager: .*group_by: \[alertname, instance\]$/);
  expect(receivers?.get('receivers.yml')).not.toContain('instance');
});
