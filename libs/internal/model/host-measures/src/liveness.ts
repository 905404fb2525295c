/** The PromQL that determines whether a machine with node exporter is running. */
import { HOST_LABELS, IMPORTED } from './host-identity.ts';
import { MEASURE_BY_ID } from './measures.ts';
import { selectorOf } from './promql-text.ts';

/** A machine is offline after this time without samples, as in the brokers' list of hosts. */
export const SILENCE_MAX_SECONDS = 180;

/** The `up` series of all scraped targets. */
export const TARGET_UP: string = selectorOf('up', IMPORTED, 'job!="ringwatch-system"');

/** Node exporter has one such series on every Unix system, with only the labels of its target. */
export const EXPORTER_MARKER: string = selectorOf(MEASURE_BY_ID.load.exporter.names[0], IMPORTED);

/**
 * One series per node exporter target: the Unix time of its last scrape, or 0 if that scrape failed. A
 * removed target has staleness markers, and is absent. A silent target stays for the lookback of 5 minutes,
 * and a failing target for 10 minutes.
 */
export const LAST_SCRAPE: string =
  `${TARGET_UP} == 0 and on (job, ${HOST_LABELS.join(', ')}) last_over_time(${EXPORTER_MARKER}[10m]) ` +
  `or timestamp(${EXPORTER_MARKER})`;
