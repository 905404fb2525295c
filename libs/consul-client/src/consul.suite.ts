import { locksContract } from './lock/locks.suite.ts';
import { servicesContract } from './service/services.suite.ts';
import type { ConsulUnderTest } from './consul-subject.suite.ts';
import { watchesContract } from './watch/watches.suite.ts';

export { consulUnderTest, type ConsulUnderTest } from './consul-subject.suite.ts';

/** Runs all contract suites against one Consul. */
export function consulContract(subject: ConsulUnderTest): void {
  locksContract(subject);
  servicesContract(subject);
  watchesContract(subject);
}
