/** The interfaces through which the evaluator reaches the broker. The simulation implements them too. */
import type { AlertsChange, Loss, RuleAlerts } from '@ringwatch/cluster';
import type { Fault } from '@ringwatch/kernel';
import type { RequestHistograms, SampleBatch } from '@ringwatch/samples';
import type { RuleSample } from '../rule-state.ts';
import type { AlertLabels, Rule } from '../rule.ts';
import type { Expansion, RuleTemplates } from './expansion.ts';

/** This broker's replica of the control group. */
export interface AlertLog {
  /** The Raft term in which this broker leads, or undefined if it does not lead. */
  readonly leaderTerm: number | undefined;
  /** The applied alerts, by rule key. */
  readonly committed: ReadonlyMap<string, RuleAlerts>;
  /** Resolves once a quorum has confirmed the leader and this broker has applied all committed entries. */
  catchUp(): Promise<unknown>;
  /** Resolves once the change is applied here. Rejects on a follower: a change is never forwarded. */
  commit(change: AlertsChange): Promise<void>;
}

export interface RuleSource {
  /** The enabled rules. The array is replaced after each change of the configuration. */
  readonly rules: readonly Rule[];
  /** Returns false if this broker may have missed a change of the rule's document. */
  isCurrent(key: string): boolean;
}

export interface RuleQuery {
  /** Names the rule in the slow-query log. */
  readonly client?: string;
  readonly expression: string;
  readonly timeMs: number;
  /** True if the query needs only the writes that were acknowledged before `timeMs`, which has passed. */
  readonly sharesBarrier?: boolean;
  /** The result may be truncated to this many samples. */
  readonly samplesMax: number;
  /** The templates of the alerting rules that share the query. */
  readonly templates: readonly RuleTemplates[];
  /** The expression runs this long before `timeMs`. The queries of templates do not. */
  readonly queryOffsetMs?: number | undefined;
  readonly externalLabels?: AlertLabels | undefined;
  readonly externalUrl?: string | undefined;
  /** The gaps of these losses do not make the result partial. */
  readonly acceptedLosses?: readonly Loss[];
  readonly isolation?: Rule['isolation'];
  /** With the isolation `hosts`, the query ignores the `ALERTS` series of all other alerts. */
  readonly alertDigests?: readonly string[];
  /** With the isolation `hosts`, requests {@link RuleSample.lateness}. */
  readonly marksLateHosts?: boolean;
}

export interface RuleQueryResult {
  readonly samples: readonly RuleSample[];
  /** The cost of the query. Unlike its duration, it does not depend on other queries. */
  readonly samplesRead?: number;
  /** The estimated CPU time at the broker that ran the query, in units of about 10 ns. */
  readonly work?: number;
  /** The reason for each gap of a partial result. */
  readonly gaps: readonly string[];
  /** The hosts that exceeded their share of the input or of the result. */
  readonly truncatedHosts?: readonly string[];
  /** By rule key. */
  readonly expansions: ReadonlyMap<string, Expansion>;
}

export type RunRuleQuery = (query: RuleQuery, signal: AbortSignal) => Promise<RuleQueryResult>;

/** The other brokers, by member id. Their queries see every acknowledged write, or report a gap. */
export interface RulePeers {
  available(): readonly string[];
  /** Must reject when the signal aborts. */
  query(peer: string, query: RuleQuery, signal: AbortSignal): Promise<RuleQueryResult>;
}

/**
 * Stores samples that rules derive. Resolves once queries return them, with the fault of the first sample
 * that was refused permanently. Rejects if a retry may succeed.
 */
export type WriteSamples = (
  batch: SampleBatch,
  ruleKey: string,
  histograms?: RequestHistograms,
) => Promise<Fault | undefined>;
