/**
 * The scenario `forgotten-flags`: a folder starts with random subsets of its flags, during outages.
 * After each of these starts, a plain restart must be the system of the last start that was saved.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { freePort, startConsul, startRedis, type Server } from '../../../../tools/services/index.mjs';
import { OperatorShell, SHORT_LOG } from '../install/operator-shell.ts';
import { until } from '../until.ts';
import type { Scenario } from './scenario.ts';
import type { Trial } from './trial.ts';

const BACK_ENDS = ['redis', 'consul'] as const;
const REPORTS_PER_START = 10;
const CHANCES = { flag: 0.4, noSave: 0.25, unset: 0.15, outage: 0.2 };
const RULE = JSON.stringify({ expression: 'up == 2', forMs: 0, severity: 'warning' });

type BackEnd = (typeof BACK_ENDS)[number];

class Folder {
  readonly #trial: Trial;
  readonly #shell: OperatorShell;
  readonly #ports: Readonly<Record<BackEnd, number>>;
  readonly #servers = new Map<BackEnd, Server>();
  readonly #rules: string[] = [];
  readonly #webhook = createServer((_, response) => {
    this.#notifications++;
    response.end();
  });
  #notifications = 0;
  #saved: readonly string[] = [];
  /** The settings of the last start that was not refused. */
  #used: readonly string[] = [];

  constructor(trial: Trial, shell: OperatorShell, ports: Readonly<Record<BackEnd, number>>) {
    this.#trial = trial;
    this.#shell = shell;
    this.#ports = ports;
  }

  get values(): Record<string, string> {
    return {
      redis: `redis://127.0.0.1:${this.#ports.redis}`,
      consul: `http://127.0.0.1:${this.#ports.consul}`,
      listen: '127.0.0.1',
      'webhook-url': `http://127.0.0.1:${(this.#webhook.address() as AddressInfo).port}/`,
      demo: '1',
    };
  }

  async openWebhook(): Promise<void> {
    this.#trial.onEnd(() => void this.#webhook.close());
    await once(this.#webhook.listen(0, '127.0.0.1'), 'listening');
  }

  async setDown(down: readonly BackEnd[]): Promise<void> {
    for (const name of BACK_ENDS) {
      const server = this.#servers.get(name);
      if (down.includes(name)) {
        await server?.stop();
        this.#servers.delete(name);
      } else if (server === undefined) {
        const options = { port: this.#ports[name], folder: join(this.#trial.folder, name), durable: true };
        mkdirSync(options.folder, { recursive: true });
        this.#servers.set(
          name,
          await this.#trial.own((name === 'redis' ? startRedis : startConsul)(options)),
        );
      }
    }
  }

  /** Starts, checks and stops the system. @returns the outcome. */
  async start(given: readonly string[], unset: readonly string[], saves: boolean): Promise<string> {
    const flags = [
      ...given.map((name) => `--${name}=${this.values[name]}`),
      ...unset.map((name) => `--unset=${name}`),
      ...(saves ? [] : ['--no-save']),
    ];
    const isFirst = this.#used.length === 0;
    const taken = this.#saved.filter((name) => !unset.includes(name) && !given.includes(name));
    const settings = [...given, ...taken];
    const down = BACK_ENDS.filter((name) => settings.includes(name) && !this.#servers.has(name));
    const { code, output } = await this.#shell.start(...(isFirst ? ['--single'] : []), ...flags);
    this.#shell.variables = {};
    const isNewOutage = down.some((name) => !this.#used.includes(name));
    if (isNewOutage || !settings.includes('redis')) {
      assert.equal(code, 69, output);
      assert.match(output, isNewOutage ? /does not respond.*Fix that/ : /pass --redis URL/);
      return 'refused with the remedy';
    }
    assert.equal(code, undefined, output);
    if (saves) this.#saved = settings.filter((name) => name !== 'demo');
    this.#used = settings;
    await this.#checkSettings(settings, isFirst ? [] : [...taken, ...Object.keys(SHORT_LOG)]);
    await this.#checkReports(down.includes('redis'));
    await this.#checkRules(settings.includes('consul'), down.includes('consul'));
    for (const name of down) {
      const { output: health } = await this.#shell.run('health');
      for (const text of [this.#shell.output, health]) assert.match(text, new RegExp(name, 'i'));
      assert.doesNotMatch(health, /all is well/);
    }
    await this.#shell.stop();
    return down.length === 0 ? 'served all data' : 'ran and named its outage';
  }

  async #checkSettings(settings: readonly string[], taken: readonly string[]): Promise<void> {
    const { output } = this.#shell;
    const printed = /settings from .*: (.*);/.exec(output)?.[1]?.split(', ') ?? [];
    for (const name of [...Object.keys(this.values), ...Object.keys(SHORT_LOG)]) {
      assert.equal(printed.includes(name), taken.includes(name), `${name}: ${output}`);
    }
    assert.match(output, /running in one process/);
    assert.equal(output.includes('Open https://'), settings.includes('listen'), output);
    assert.equal(output.includes('synthetic hosts'), settings.includes('demo'), output);
    const before = this.#notifications;
    const test = await this.#shell.run('alerts', 'test');
    assert.equal(this.#notifications > before, settings.includes('webhook-url'), test.output);
  }

  async #checkReports(isRedisDown: boolean): Promise<void> {
    const shell = this.#shell;
    const isComplete = async (): Promise<boolean> => {
      const { count, isMarked, output } = await shell.countReports();
      assert.ok(isMarked || count === shell.reports, `a silent gap in ${shell.reports} reports: ${output}`);
      return isRedisDown || !isMarked;
    };
    await until('all reports', isComplete, { timeoutMs: 30_000 });
    // An import reads the stored reports first.
    if (!isRedisDown) await shell.addReports(REPORTS_PER_START);
  }

  async #checkRules(usesConsul: boolean, isConsulDown: boolean): Promise<void> {
    const shell = this.#shell;
    if (!usesConsul) {
      const { output } = await shell.run('health');
      const address = `127.0.0.1:${this.#ports.consul}`;
      for (const text of [shell.output, output]) assert.ok(text.includes(address), text);
      return;
    }
    const { output } = await shell.run('config', 'list', 'alert-rules');
    for (const rule of this.#rules) assert.ok(output.includes(rule), `${rule} is missing: ${output}`);
    if (isConsulDown) return;
    const rule = `alert-rules/rule-${this.#rules.length}-end`;
    const written = await shell.run('config', 'put', rule, '--value', RULE);
    assert.equal(written.code, 0, written.output);
    this.#rules.push(rule);
  }
}

export const forgottenFlags: Scenario = {
  rounds: 50,
  // A round starts the system twice, which takes 40 s on a slow machine.
  limitMs: 60 * 60_000,
  stores: ['redis'],
  startsRedis: true,
  unguarded: 'the launcher has its own certificates',
  async run(trial, rounds) {
    const shell = await OperatorShell.open(join(trial.folder, 'server'));
    trial.onEnd(() => void shell.stop());
    shell.variables = SHORT_LOG;
    const folder = new Folder(trial, shell, { redis: await freePort(), consul: await freePort() });
    await folder.openWebhook();
    const names = Object.keys(folder.values);
    const pick = <T>(items: readonly T[], chance: number): T[] =>
      items.filter(() => trial.random.next() < chance);
    await folder.setDown([]);
    await folder.start(names, [], true);
    await folder.start([], [], true);
    const counts = new Map<string, number>();
    for (let round = 0; round < rounds; round++) {
      await folder.setDown(pick(BACK_ENDS, CHANCES.outage));
      const saves = trial.random.next() >= CHANCES.noSave;
      const outcome = await folder.start(pick(names, CHANCES.flag), pick(names, CHANCES.unset), saves);
      counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
      await folder.start([], [], true);
    }
    await folder.setDown([]);
    await folder.start(names, [], true);
    const outcomes = Array.from(counts, ([outcome, count]) => `${count} ${outcome}`).join(', ');
    trial.say(
      `${rounds} starts and plain restarts: ${outcomes}; at the end, no report and no rule is missing`,
    );
  },
};
