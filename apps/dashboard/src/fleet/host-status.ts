/** Host statuses, worst first. */
export const HOST_STATUSES = ['offline', 'late', 'unknown', 'online'] as const;

/**
 * A host's status by missed intervals, using the same rule as the brokers. It is `unknown` while the page is
 * disconnected, because a lost connection says nothing about the hosts.
 */
export type HostStatus = (typeof HOST_STATUSES)[number];

/** The interval assumed for a host that does not state one, as in the brokers. */
export const UNSTATED_INTERVAL_MS = 60_000;
