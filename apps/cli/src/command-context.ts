import type { BrokerApi } from '@ringwatch/operator-client';

/** The global flags, as each command uses them. */
export interface CommandContext {
  readonly api: () => BrokerApi;
  /** Prints `response` as JSON with `--json`, and `text` otherwise. */
  readonly print: (response: object, text: string) => void;
}
