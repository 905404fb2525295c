/**
 * The query for the hosts whose data is not current. It runs at the time of a rule's evaluation, so it finds
 * a host before `HostOffline` does. The result has one sample per host and source, with `job="ringwatch"` for
 * an agent, and omits retired hosts.
 */
import { IMPORTED, LAST_SCRAPE, MEASURE_BY_ID, mergedByHost, selectorOf } from '@ringwatch/host-measures';
import { AGENT_UP } from './hosts.ts';

/** The value of a source that has stopped. One that started within RETURN_SECONDS has 1. */
export const SILENT = 0;
/** An agent's series can take a minute to return, and a rate needs two scrapes. */
export const RETURN_SECONDS = 120;

const AGENTS = `${AGENT_UP} == 0 or (${AGENT_UP} unless ${AGENT_UP} offset ${RETURN_SECONDS}s == 1)`;

const MARKER = selectorOf(MEASURE_BY_ID.load.exporter.names[0], IMPORTED);
/** Two scrape intervals, which the number of samples gives, and the delay of a sender. */
const OVERDUE_SECONDS = `2 * 600 / count_over_time(${MARKER}[10m]) + 15`;
const SCRAPE_IS_CURRENT = `time() - timestamp(${MARKER}) < bool ${OVERDUE_SECONDS}`;
/** The staleness markers of a failed scrape may arrive before its `up`. */
const HAS_JUST_ENDED = `0 * last_over_time(${MARKER}[75s])`;
const TARGET_IS_CURRENT = `${SCRAPE_IS_CURRENT} or 0 * (${LAST_SCRAPE}) or ${HAS_JUST_ENDED}`;
/** A machine is current if any of its senders is. */
const IS_CURRENT = `max by (instance) (${mergedByHost('max', TARGET_IS_CURRENT)})`;
const NEW_TARGETS = mergedByHost('max', `${MARKER} unless ${MARKER} offset ${RETURN_SECONDS}s`);
const EXPORTERS = `${IS_CURRENT} == 0 or group by (instance) (${NEW_TARGETS})`;

export const HOST_LIVENESS: string = `max by (job, instance) (${AGENTS}) or ${EXPORTERS}`;
