/** The system that a command acts on. A server of the test replaces the default ports. */
import { chmodSync, cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { identifyProcess } from '@ringwatch/kernel/system';
import { writeRunningRecord } from '@ringwatch/launcher';
import { EXIT } from '@ringwatch/operator-client';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { runCommand, serve, typeAnswer, type Outcome, type TestServer } from './command-line.suite.ts';
import { createProgram, prepareCommand } from './program.ts';

const DELETION = 'DELETE /api/v1/hosts/web-1';
let root: string;
let data: string;
let production: TestServer;
let trial: TestServer;
let tokens: (string | undefined)[];

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'ringwatch-local-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  data = join(root, 'trial', '.ringwatch');
  mkdirSync(data, { recursive: true, mode: 0o700 });
  tokens = [];
  const respond: Parameters<typeof serve>[0] = (_, { headers }) => {
    tokens.push(headers.authorization);
    return { hostId: 'web-1' };
  };
  production = await serve(respond);
  trial = await serve(respond);
  typeAnswer(() => '', false);
});

function runIn(folder: string, line: string): Promise<Outcome> {
  const cwd = join(root, folder);
  const program = createProgram().hook('preAction', (top, command) => prepareCommand(top, command, cwd));
  if (!line.includes('--broker')) program.setOptionValueWithSource('broker', production.address, 'default');
  return runCommand(program, line.split(' '));
}

/** Records `server` as the system of the trial's folder, with this process as its launcher. */
async function recordSystem(server: TestServer): Promise<void> {
  const url = `http://${server.address}`;
  const tokenFile = join(data, 'token');
  writeFileSync(tokenFile, 'own');
  const once = vi.spyOn(process, 'once').mockReturnValue(process);
  await writeRunningRecord(data, {
    brokers: [url],
    gateway: url,
    configSync: url,
    credentials: { tokenFile },
    receiversFile: '',
    skipsUnsupportedJobs: false,
    agent: '',
  });
  once.mockRestore();
}

describe.each<[string, () => unknown]>([
  ['a stopped system', () => writeFileSync(join(data, 'broker.log'), '')],
  ['a stopped broker', () => mkdirSync(join(data, 'broker'))],
  [
    'a killed system whose ports another one has',
    () => {
      const url = `http://${production.address}`;
      const record = { format: 1, launcher: `${process.pid} 0`, brokers: [url], gateway: url };
      writeFileSync(join(data, 'running.json'), JSON.stringify(record), { mode: 0o600 });
    },
  ],
  [
    'a copy of a running system',
    async () => {
      await recordSystem(production);
      cpSync(data, join(root, 'copy', '.ringwatch'), { recursive: true });
      chmodSync(join(root, 'copy', '.ringwatch'), 0o700);
      rmSync(join(root, 'trial'), { recursive: true });
      symlinkSync('copy', join(root, 'trial'));
    },
  ],
  ['a system whose record others can write', () => recordSystem(trial).then(() => chmodSync(data, 0o777))],
])('in the folder of %s', (_, prepare) => {
  beforeEach(async () => {
    await prepare();
  });

  test.each([
    'hosts delete web-1 --yes',
    'forget-host web-1 --yes',
    'forget-host web-1 --yes --certificates unused',
    'rules delete mine',
    'config delete routes/a',
    'config refill --yes --gateway gateway.invalid:1',
    'store restore backup --config-sync config-sync.invalid:1',
    'status',
  ])('"%s" reaches no system', async (line) => {
    const { error } = await runIn('trial', line);
    expect(error).toMatchObject({ exitCode: EXIT.unavailable, message: expect.stringContaining(data) });
    expect(production.requests).toEqual([]);
    expect(trial.requests).toEqual([]);
  });

  test('an address wins, and a command that needs no system works', async () => {
    expect((await runIn('trial', 'version')).error).toBeUndefined();
    const { stderr } = await runIn('trial', `forget-host web-1 --broker http://me:secret@${trial.address}`);
    expect(stderr).toContain(`system: http://${trial.address}, from --broker\n`);
    expect(trial.requests).toEqual([DELETION]);
    expect((await runIn('trial', `hosts delete web-1 --gateway ${trial.address}`)).error).toBeUndefined();
  });
});

test.each(['trial', 'trial/sub', 'link'])('a deletion in %s reaches and names its system', async (folder) => {
  await recordSystem(trial);
  symlinkSync('trial', join(root, 'link'));
  const { stderr } = await runIn(folder, 'forget-host web-1');
  expect(stderr).toMatch(new RegExp(`^system: http://${trial.address}, on ${root}/\\w+/.ringwatch\n`));
  expect(trial.requests).toEqual([DELETION]);
  expect(tokens).toEqual(['Bearer own']);
});

test("a given token goes to the folder's system", async () => {
  await recordSystem(trial);
  writeFileSync(join(root, 'token'), 'given');
  await runIn('trial', `forget-host web-1 --token-file ${join(root, 'token')}`);
  expect(trial.requests).toEqual([DELETION]);
  expect(tokens).toEqual(['Bearer given']);
});

test("the address of a variable wins, and does not get the folder's token", async () => {
  await recordSystem(trial);
  vi.stubEnv('RINGWATCH_GATEWAY', production.address);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { stderr } = await runIn('trial', 'hosts delete web-1');
  expect(stderr).toContain(`system: ${production.address}, from RINGWATCH_GATEWAY\n`);
  expect(trial.requests).toEqual([]);
  expect(tokens).toEqual([undefined, undefined]);
});

test.each(['agent', 'broker'])('the folder of a separate %s leaves the default address', async (app) => {
  mkdirSync(join(data, app));
  writeFileSync(join(data, app, 'lock'), identifyProcess(process.pid));
  const { stderr } = await runIn('trial', 'forget-host web-1');
  expect(stderr).toContain(`system: ${production.address}, the default address\n`);
  expect(production.requests).toEqual([DELETION]);
});

test('a sync names its system only if it deletes', async () => {
  const config = join(root, 'prometheus.yml');
  const rule = { key: 'a', version: '1-1', value: { expression: 'up', file: `rule_files:${config}:a.yml` } };
  const documents: object[] = [];
  const { address } = await serve(() => ({ documents, applied: [] }));
  writeFileSync(config, 'rule_files: []');
  const line = `rules sync ${config} --config-sync ${address}`;
  expect((await runIn('.', line)).stderr).toBe('');
  documents.push(rule);
  expect((await runIn('.', line)).stderr).toContain(`system: ${address}, from --config-sync\n`);
});
