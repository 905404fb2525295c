/**
 * Thrown when a source can no longer serve a slice that it has claimed. The query restarts without the head
 * and without the batches of peers.
 */
export class ClaimLost extends Error {}
