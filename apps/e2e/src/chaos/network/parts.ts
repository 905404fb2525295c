/** The parts of the network trial, in the order in which a deployment runs them. */
import * as faults from './faults.ts';
import { CONSUL_SERVERS, GATEWAYS, MACHINES, PEERS, REDIS_SERVERS, TARGET, type Variant } from './plan.ts';

export interface Part {
  readonly name: string;
  readonly inject: faults.Fault;
  /** Default: `ipv4`. */
  readonly variant?: Variant;
  readonly needsBackends?: boolean;
  readonly needsDelay?: boolean;
  /** True if the fault hits all brokers alike, so that leaders and clients may stay where they are. */
  readonly startsAnywhere?: boolean;
  /** True if `--rounds` applies. */
  readonly isRepeated?: boolean;
  /** True if the group `quick` omits the part. */
  readonly isLong?: boolean;
}

const { dropping, LOSS_PERCENT, PAGING_HOLD_MS } = faults;
const LARGE_PACKETS = 'meta length > 1400';

export const PARTS: readonly Part[] = [
  // These two parts are first, because their alerts must not be firing from an earlier fault.
  { name: 'between', inject: faults.breakBrokerLink },
  { name: 'grpc-port', inject: faults.cutGrpcPort },
  { name: 'isolated', inject: dropping((filter) => filter.cut([TARGET], PEERS), PAGING_HOLD_MS) },
  { name: 'one-way', inject: dropping((filter) => filter.drop(PEERS, [TARGET]), PAGING_HOLD_MS) },
  {
    name: 'mtu-hole',
    inject: dropping((filter) => filter.cut([TARGET], PEERS, LARGE_PACKETS), PAGING_HOLD_MS),
  },
  { name: 'one-connection', inject: faults.dropOneConnection },
  { name: 'consul', inject: dropping((filter) => filter.cut([TARGET], CONSUL_SERVERS)), needsBackends: true },
  { name: 'redis', inject: dropping((filter) => filter.cut([TARGET], REDIS_SERVERS)), needsBackends: true },
  { name: 'gateway-broker', inject: dropping((filter) => filter.cut(GATEWAYS, [TARGET])) },
  { name: 'unplugged-broker', inject: dropping((filter) => filter.cut([TARGET], MACHINES)) },
  { name: 'unplugged-agent', inject: faults.unplugAgent, startsAnywhere: true },
  { name: 'redis-primary', inject: faults.unplugRedisPrimary, startsAnywhere: true, needsBackends: true },
  { name: 'consul-server', inject: faults.unplugConsulServer, startsAnywhere: true, needsBackends: true },
  { name: 'consul-leader', inject: faults.unplugConsulLeader, startsAnywhere: true, needsBackends: true },
  { name: 'firewall-restart', inject: faults.restartFirewall, startsAnywhere: true, isRepeated: true },
  { name: 'idle-firewall', inject: faults.expireIdleConnections, startsAnywhere: true },
  { name: 'mtu', inject: faults.lowerMtu, startsAnywhere: true },
  { name: 'rtt', inject: faults.addLatency, startsAnywhere: true, needsDelay: true },
  { name: 'loss', inject: dropping((filter) => filter.lose(LOSS_PERCENT)), startsAnywhere: true },
  { name: 'weak-network', inject: faults.weakenNetwork, needsDelay: true, isLong: true },
  { name: 'saturation', inject: faults.saturateCores, isLong: true },
  { name: 'new-address', inject: faults.moveBroker, variant: 'names' },
  { name: 'ipv6', inject: dropping((filter) => filter.cut([TARGET], PEERS)), variant: 'ipv6' },
  { name: 'mixed', inject: faults.expectStability, variant: 'mixed', isLong: true },
];

/** @param list the value of `--faults`. Default: all parts. */
export function selectParts(list: string | undefined): readonly Part[] {
  if (list === undefined) return PARTS;
  const names = list.split(',');
  const known = ['quick', ...PARTS.map(({ name }) => name)];
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new Error(`unknown part "${unknown}" in --faults: expected ${known.join(', ')}`);
  return PARTS.filter(({ name, isLong }) => names.includes(name) || (names.includes('quick') && !isLong));
}
