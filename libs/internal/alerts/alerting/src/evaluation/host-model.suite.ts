/**
 * A seeded model of machines whose troubles begin and end, while they die, return, remount their disks and
 * are retired, and while the rules' leader changes and receivers are added. It throws at the first violated
 * invariant.
 */
import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { Labels } from '@ringwatch/promql';
import { stateOf } from '../rule-state.ts';
import { DATA_MISSING } from '../rule.ts';
import { HostBench, STEP_MS, type Sample } from './host-bench.suite.ts';
import { ReceiverModel } from './receiver-model.suite.ts';
import { testRule } from './test-rule.suite.ts';

const MINUTE = 60_000;
const DISK = 'HostDiskNearlyFull';
const UNIT = 'HostServiceFailed';
const READ_ONLY = 'HostFilesystemBecameReadOnly';
const OFFLINE = 'HostOffline';
/** A user's rule, which has no value from 20 s after a machine's last sample until its second sample. */
const ERRORS = testRule('Errors', {
  expression: 'sum by (instance) (irate(errors_total[35s])) > 0',
  intervalMs: STEP_MS,
});
const RULES = [OFFLINE, DISK, UNIT, READ_ONLY, ERRORS];
/** An agent's `up` is 0 from three intervals after its last report. */
const DOWN_AFTER_MS = 2 * STEP_MS;
/** Its series end a minute after that report. */
const END_AFTER_MS = 3 * STEP_MS;
/**
 * An alert fires or resolves within this time of a change, if its host reports. A disk alert keeps firing for
 * three minutes, and a failover can delay the start and the end of that time.
 */
const SETTLE_MS = 6 * MINUTE;
/** An agent's extra series follow its base series by this time. */
const EXTRA_DELAY_MS = MINUTE;

/** An exporter's scrapes fail, with staleness markers, or its sender stops. */
export type MachineKind = 'agent' | 'failing exporter' | 'silent exporter';

export class Machine {
  isAlive = true;
  isFull = false;
  hasFailedUnit = false;
  hasErrors = false;
  labels: Labels = {};
  mount: 'writable' | 'read-only' | 'failing' = 'writable';
  /** The time since the machine's last start or death. */
  ageMs = EXTRA_DELAY_MS;
  #previous: readonly Sample[] = [];
  #errors = 0;

  constructor(
    readonly id: string,
    readonly kind: MachineKind,
  ) {}

  setAlive(isAlive: boolean): void {
    this.isAlive = isAlive;
    this.ageMs = 0;
  }

  read(): Sample[] {
    const current = this.isAlive ? this.#measure() : [];
    const keys = new Set(current.map(([labels]) => JSON.stringify(labels)));
    const isAgent = this.kind === 'agent';
    const hasMarkers =
      this.isAlive || (isAgent ? this.ageMs >= END_AFTER_MS : this.kind === 'failing exporter');
    const isUp = this.isAlive || (isAgent && this.ageMs < DOWN_AFTER_MS);
    const up = isUp || this.kind !== 'silent exporter' ? [this.#sample('up', Number(isUp))] : [];
    for (const [labels] of up) keys.add(JSON.stringify(labels));
    const ended = this.#previous.filter(([labels]) => hasMarkers && !keys.has(JSON.stringify(labels)));
    if (hasMarkers) this.#previous = [...up, ...current];
    this.ageMs += STEP_MS;
    return [...up, ...current, ...ended.map(([labels]): Sample => [labels, 'stale'])];
  }

  #measure(): Sample[] {
    const isAgent = this.kind === 'agent';
    const mount = { mountpoint: '/data', fstype: 'ext4' };
    const metrics: [string, number, Labels?][] = [
      ['load1', 1],
      ['filesystem_readonly', Number(this.mount === 'read-only'), mount],
      ['filesystem_device_error', Number(this.mount === 'failing'), mount],
    ];
    if (this.mount !== 'failing') {
      metrics.push(['filesystem_size_bytes', 100, mount]);
      metrics.push([
        isAgent ? 'filesystem_available_bytes' : 'filesystem_avail_bytes',
        this.isFull ? 1 : 50,
        mount,
      ]);
    }
    if (!isAgent || this.ageMs >= EXTRA_DELAY_MS)
      metrics.push([
        'systemd_unit_state',
        Number(this.hasFailedUnit),
        { name: 'a.service', state: 'failed' },
      ]);
    if (this.hasErrors) this.#errors++;
    const samples = metrics.map(([name, value, labels]) =>
      this.#sample(isAgent ? name : `node_${name}`, value, labels),
    );
    return [...samples, this.#sample('errors_total', this.#errors)];
  }

  #sample(name: string, value: number, labels: Labels = {}): Sample {
    const target =
      this.kind === 'agent'
        ? { job: 'ringwatch', instance: this.id }
        : { job: 'node', instance: `${this.id}:9100` };
    return [{ __name__: name, ...target, ...this.labels, ...labels }, value];
  }
}

interface Subject {
  readonly machine: Machine;
  /** The time of the machine's last event. */
  changedAtMs: number;
  /** The rules whose alerts fired after the previous step. */
  firing: ReadonlySet<string>;
}

export async function runHostModel(seed: number, minutes: number): Promise<void> {
  const random = new SeededRandom(seed);
  const kinds: readonly MachineKind[] = ['agent', 'agent', 'agent', 'failing exporter', 'silent exporter'];
  const subjects = kinds.map((kind, i): Subject => {
    return { machine: new Machine(`m${i}`, kind), changedAtMs: 0, firing: new Set() };
  });
  const receivers = [new ReceiverModel('webhook', 0), new ReceiverModel('pager', 0)];
  const hosts = new HostBench(
    RULES,
    () => subjects.flatMap(({ machine }) => machine.read()),
    receivers.map(({ receiver }) => receiver),
  );
  await hosts.run(MINUTE);
  let electedAtMs = 0;
  for (let nowMs = 0; nowMs < minutes * MINUTE; nowMs += STEP_MS) {
    for (const subject of subjects) {
      const isSettled = nowMs - subject.changedAtMs > SETTLE_MS;
      if (isSettled && randomBelow(random, 5) === 0) change(subject, nowMs, randomBelow(random, 12), hosts);
    }
    if (nowMs - electedAtMs > SETTLE_MS && randomBelow(random, 8) === 0) {
      hosts.bench.evaluator.stop();
      hosts.bench.startLeader();
      electedAtMs = nowMs;
    }
    if (randomBelow(random, 40) === 0) {
      receivers.push(
        new ReceiverModel(randomBelow(random, 2) === 0 ? 'webhook' : 'pager', hosts.bench.clock.nowMs()),
      );
      hosts.bench.receivers = receivers.map(({ receiver }) => receiver);
      hosts.bench.notifier?.configure({ receivers: hosts.bench.receivers });
    }
    for (const { machine } of subjects) {
      const lateness = machine.ageMs === 0 ? 'due' : 'late';
      hosts.lateness.set(machine.id, machine.kind === 'agent' && !machine.isAlive ? lateness : undefined);
    }
    await hosts.run(STEP_MS);
    const ready = receivers.filter(({ addedAtMs }) => hosts.bench.clock.nowMs() - addedAtMs > 2 * MINUTE);
    for (const subject of subjects) {
      const violation =
        receivers.find((each) => each.violation !== undefined)?.violation ??
        findViolation(subject, nowMs - subject.changedAtMs, hosts, ready);
      if (violation === undefined) continue;
      throw new Error(`seed ${seed}, minute ${nowMs / MINUTE}, ${subject.machine.kind}: ${violation}`);
    }
  }
}

function change(subject: Subject, nowMs: number, choice: number, hosts: HostBench): void {
  const { machine } = subject;
  if (!machine.isAlive && choice < 5) return;
  subject.changedAtMs = nowMs;
  if (!machine.isAlive && choice === 11) hosts.retired.add(machine.id);
  else if (!machine.isAlive || choice < 3) machine.setAlive(!machine.isAlive);
  else if (choice > 9) machine.hasErrors = !machine.hasErrors;
  else if (machine.mount !== 'writable') machine.mount = 'writable';
  else if (machine.isFull && choice < 8) machine.mount = choice < 6 ? 'read-only' : 'failing';
  else if (choice < 7 || machine.isFull) machine.isFull = !machine.isFull;
  else machine.hasFailedUnit = !machine.hasFailedUnit;
  // Retirement forgets the holds, so the machine returns repaired.
  if (hosts.retired.has(machine.id)) machine.mount = 'writable';
  if (machine.isAlive) hosts.retired.delete(machine.id);
}

function findViolation(
  subject: Subject,
  quietMs: number,
  hosts: HostBench,
  receivers: readonly ReceiverModel[],
): string | undefined {
  const { machine, firing: before } = subject;
  const troubles = {
    [OFFLINE]: !machine.isAlive,
    [ERRORS.key]: machine.hasErrors,
    [DISK]: machine.isFull,
    [UNIT]: machine.hasFailedUnit,
    [READ_ONLY]: machine.mount === 'read-only',
  };
  const isRetired = hosts.retired.has(machine.id);
  const isSettled = quietMs >= SETTLE_MS;
  const firing = new Set<string>();
  subject.firing = firing;
  for (const [rule, hasTrouble] of Object.entries(troubles)) {
    const alerts = hosts
      .active(rule)
      .filter(({ labels }) => labels['instance']?.split(':')[0] === machine.id);
    const alert = alerts.find((each) => stateOf(each) === 'firing');
    if (alert !== undefined) firing.add(rule);
    const mustFire = hasTrouble && !isRetired;
    if (mustFire && before.has(rule) && alert === undefined)
      return `${rule} resolved while its trouble lasts`;
    if (!isSettled) continue;
    if (rule === OFFLINE && mustFire && alert === undefined) return `${rule} did not fire`;
    const wrong = receivers.find((receiver) => receiver.isOpen(rule, machine.id) !== (alert !== undefined));
    if (wrong !== undefined && quietMs >= SETTLE_MS + STEP_MS) return `the ${wrong.kind} has ${rule} wrong`;
    if (mustFire && machine.isAlive && alert === undefined) return `${rule} did not fire`;
    if (!mustFire && alert !== undefined) return `${rule} outlasts its trouble`;
    const lacksData = !machine.isAlive || (rule === DISK && machine.mount === 'failing');
    if (rule === OFFLINE) continue;
    // The samples of a silent machine stay in the result for the lookback.
    if (!machine.isAlive && quietMs < 6.5 * MINUTE) continue;
    if (alert !== undefined && DATA_MISSING in alert.annotations !== lacksData)
      return `${rule} has a wrong data_missing`;
  }
  return undefined;
}
