/** Finds the state of the machine that an alert is about. */
import { mayBeReportJob, REPORT_JOB } from '@ringwatch/samples';
import { LIVENESS } from '../built-in/host-liveness.ts';
import { hostOf, type Alert, type RuleSample } from '../rule-state.ts';

export type MachineState = keyof typeof LIVENESS;

type Subject = Pick<RuleSample, 'labels' | 'hostId' | 'isReported'>;

/** A machine's agent, or one job that scrapes its node exporter. */
interface Source {
  readonly job: string;
  readonly state: MachineState;
}

const STATES = Object.keys(LIVENESS) as MachineState[];

export class MachineStates {
  /** By host id. */
  readonly #sources = new Map<string, Source[]>();

  /**
   * @param liveness the result of the liveness query.
   * @param offline the active alerts of `HostOffline`, which outlast the samples of a node exporter.
   */
  constructor(liveness: readonly RuleSample[], offline: readonly Alert[]) {
    for (const sample of liveness) {
      const state = STATES.find((each) => LIVENESS[each] === sample.value) ?? 'online';
      this.#add(sample, findWorst([state, sample.lateness]) ?? state);
    }
    for (const alert of offline)
      if (!this.#sources.has(alert.labels['instance'] ?? '')) this.#add(alert, 'offline');
  }

  /** Returns undefined if the alert is about no machine, or about a retired or deleted machine. */
  stateOf(alert: Subject): MachineState | undefined {
    return findWorst(this.#sourcesOf(alert).map(({ state }) => state));
  }

  #add({ labels: { instance = '', job = '' } }: Subject, state: MachineState): void {
    this.#sources.getOrInsert(instance, []).push({ job, state });
  }

  /** An agent that reports says nothing about the node exporter of its machine, and conversely. */
  #sourcesOf(alert: Subject): readonly Source[] {
    const { instance = '', job = '' } = alert.labels;
    // An aggregation may have dropped `job`, and the id of a reporting host may end like a port.
    const named = mayBeReportJob(job) ? this.#sources.get(instance) : undefined;
    const sources = named ?? this.#sources.get(hostIdOf(alert)) ?? [];
    const agents = sources.filter((source) => source.job === REPORT_JOB);
    const exporters = sources.filter((source) => source.job !== REPORT_JOB);
    if (job === REPORT_JOB || alert.isReported === true) return agents;
    if (job === '') return alert.isReported === false && exporters.length > 0 ? exporters : sources;
    const ofJob = exporters.filter((source) => source.job === job);
    if (ofJob.length > 0) return ofJob;
    return agents.length > 0 ? agents : exporters;
  }
}

function findWorst(states: readonly (MachineState | undefined)[]): MachineState | undefined {
  return STATES.find((state) => states.includes(state));
}

/** Returns '' for an alert that names no host. A committed alert has only its labels. */
export function hostIdOf(subject: Subject): string {
  return subject.hostId || (hostOf(subject) ?? '');
}
