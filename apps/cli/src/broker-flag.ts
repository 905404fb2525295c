/** The default and the repetition of `--broker`. */
import { standardBrokerPorts } from '@ringwatch/launcher';

/** The brokers that `ringwatch start` runs on its standard ports. */
export const LOCAL_BROKERS = standardBrokerPorts()
  .map((port) => `http://127.0.0.1:${port}`)
  .join(',');

/** Joins repeated `--broker` flags. The last flag is tried first, so that it overrides an earlier one. */
export function prependBrokers(value: string, previous: string): string {
  return previous === LOCAL_BROKERS ? value : `${value},${previous}`;
}
