/** The errors that restart a query. */

/**
 * Thrown when a source can no longer serve a slice that it has claimed. The query restarts without the head
 * and without the batches of peers.
 */
export class ClaimLost extends Error {}

/** Thrown when a condensed series has more data in that time, or a minute block is unreadable. */
export class SamplesNeeded extends Error {}

/** Thrown when a source has summarised a histogram or a delta series, which exact rollups cannot serve. */
export class AllSamplesNeeded extends SamplesNeeded {}
