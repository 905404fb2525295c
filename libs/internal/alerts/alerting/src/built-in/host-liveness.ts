/**
 * The query for the state of all machines. It runs at the time of a rule's evaluation, so it finds an offline
 * machine before `HostOffline` does. The result has one sample per host and job, and omits retired hosts.
 */
import {
  EXPORTER_MARKER as MARKER,
  LAST_SCRAPE,
  mergedByHost,
  SILENCE_MAX_SECONDS,
} from '@ringwatch/host-measures';
import { AGENT_UP } from './hosts.ts';

/** The values of the result, by precedence. The next sample of a `due` source is expected now. */
export const LIVENESS = { offline: 0, late: 0.5, returning: 1, due: 0.75, online: 2 } as const;
/** An agent's series can take a minute to return, and a rate needs two scrapes. */
export const RETURN_SECONDS = 120;

const bySource = (expr: string): string => `max by (job, instance) (${expr})`;

/** `up` does not show that an agent is late. The query thread adds that from the host's status. */
const AGENTS = bySource(`${AGENT_UP} * (1 + min_over_time(${AGENT_UP}[${RETURN_SECONDS}s]))`);

/** Two scrape intervals, which the number of samples gives, and the delay of a sender. */
const OVERDUE_SECONDS = `2 * 600 / count_over_time(${MARKER}[10m]) + 15`;
const AGE_SECONDS = `time() - timestamp(${MARKER})`;
/** Somewhat less than one interval. The short range is accurate soon after an outage. */
const DUE_SECONDS = `100 / count_over_time(${MARKER}[2m])`;
const isYounger = (seconds: string | number): string => `(${AGE_SECONDS} < bool ${seconds})`;
/** Each limit that the last scrape keeps raises the value to the next state. */
const UP_TO_DUE = `${isYounger(SILENCE_MAX_SECONDS)} / 2 + ${isYounger(OVERDUE_SECONDS)} / 4`;
const SCRAPE_STATE = `${UP_TO_DUE} + ${isYounger(DUE_SECONDS)} / 4 or ${UP_TO_DUE}`;
/** The staleness markers of a failed scrape may arrive before its `up`. */
const HAS_JUST_ENDED = `0 * last_over_time(${MARKER}[75s])`;
const TARGET_IS_CURRENT = `${SCRAPE_STATE} or 0 * (${LAST_SCRAPE}) or ${HAS_JUST_ENDED}`;
/** A node exporter is current if any of its senders is. */
const IS_CURRENT = bySource(mergedByHost('max', TARGET_IS_CURRENT));
const EARLIER_TARGETS = mergedByHost('max', `${MARKER} offset ${RETURN_SECONDS}s`);
const WAS_SCRAPED = `group by (job, instance) (${EARLIER_TARGETS})`;
const EXPORTERS = `(${IS_CURRENT} == 1) + ${WAS_SCRAPED} or ${IS_CURRENT}`;

export const HOST_LIVENESS: string = `${AGENTS} or ${EXPORTERS}`;
