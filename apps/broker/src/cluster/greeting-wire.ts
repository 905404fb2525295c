/** The patterns and limits that both ends of the membership protocol share. */

export const GREET = 'greet';
export const PROPOSE = 'propose';
/** Large enough for a greeting, which lists the replicas of every partition. */
export const MESSAGE_CHARS_MAX = 4 * 1024 * 1024;
/** The certificates that each end accepts. */
export const BROKERS = { roles: ['broker'] } as const;

export interface ProposalAnswer {
  readonly fault?: { readonly code: string; readonly reason: string; readonly detail: string };
}
