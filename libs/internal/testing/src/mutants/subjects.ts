/** A target of mutation testing: its packages, its planted bugs and the tests that must find them. */
import { fileURLToPath } from 'node:url';
import { CORE_BUGS } from './raft-core-bugs.ts';
import { DRIVER_BUGS } from './raft-driver-bugs.ts';
import { CLUSTER_BUGS } from './cluster-bugs.ts';
import { CONSUL_BUGS } from './consul-bugs.ts';
import { DELETION_BUGS } from './deletion-bugs.ts';
import type { PlantedBug } from './planted-bug.ts';
import { REPLICA_BUGS } from './replica-bugs.ts';
import { withDependencies } from './scratch-copy.ts';
import { SAMPLE_BUGS } from './sample-bugs.ts';
import { SOAK_BUGS } from './soak-bugs.ts';

export interface Subject {
  /** The names of the simulator's libraries. */
  readonly packages: readonly string[];
  readonly bugs: readonly PlantedBug[];
  /** A module, relative to the root of the workspace, and its function that runs a seed. */
  readonly simulator: { readonly file: string; readonly simulate: string };
  /** A program that runs the scenarios in the folder `RAFT_CONFORMANCE_DIR`. */
  readonly scenarios?: { readonly program: string; readonly folder: string };
  /** Number of seeds to run on the unmodified copy. */
  readonly cleanSeeds: number;
}

export const SUBJECTS: Readonly<Record<string, Subject>> = {
  raft: {
    packages: ['kernel', 'raft', 'raft-node', 'testing', 'tls'],
    bugs: [...CORE_BUGS, ...DRIVER_BUGS].toSorted((a, b) =>
      a.id.localeCompare(b.id, 'en', { numeric: true }),
    ),
    simulator: {
      file: 'libs/internal/testing/src/raft-simulation/simulate-raft.ts',
      simulate: 'simulateRaft',
    },
    scenarios: {
      program: 'libs/raft/conformance/main.ts',
      folder: fileURLToPath(new URL('../../../../raft/testdata', import.meta.url)),
    },
    cleanSeeds: 300,
  },
  cluster: {
    packages: withDependencies(['testing']),
    bugs: CLUSTER_BUGS,
    simulator: {
      file: 'libs/internal/testing/src/cluster-simulation/simulate-cluster.ts',
      simulate: 'simulateCluster',
    },
    cleanSeeds: 10,
  },
  consul: {
    packages: ['kernel', 'hash-ring', 'consul-client', 'testing'],
    bugs: CONSUL_BUGS,
    simulator: {
      file: 'libs/internal/testing/src/consul-trial/simulate-consul.ts',
      simulate: 'simulateConsul',
    },
    cleanSeeds: 3,
  },
  replica: {
    packages: withDependencies(['testing']),
    bugs: [...REPLICA_BUGS, ...SAMPLE_BUGS, ...DELETION_BUGS],
    simulator: {
      file: 'libs/internal/testing/src/replica-simulation/simulate-replica.ts',
      simulate: 'simulateReplica',
    },
    cleanSeeds: 30,
  },
  soak: {
    packages: withDependencies(['testing']),
    bugs: SOAK_BUGS,
    simulator: { file: 'libs/internal/testing/src/replica-soak/soak-replica.ts', simulate: 'soakHalfDay' },
    cleanSeeds: 5,
  },
};
