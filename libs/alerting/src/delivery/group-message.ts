/** The content of a message about all alerts of one name, whatever its medium. */
import type { AlertNotice } from '../rule.ts';

export interface GroupMessage {
  readonly name: string;
  /** All firing alerts that are not silenced. Alerts that are new to the receiver come first. */
  readonly firing: readonly AlertNotice[];
  /** The alerts that have ended since the previous message. */
  readonly resolved: readonly AlertNotice[];
  /** The dashboard's URL without a final slash, or an empty string. */
  readonly externalUrl: string;
}

export function chartUrlOf(externalUrl: string, query: string): string {
  return externalUrl && `${externalUrl}/explore?${new URLSearchParams({ query }).toString()}`;
}
