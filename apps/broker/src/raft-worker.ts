/** The bundle's entry point for the Raft thread. It also releases the memory that only startup needs. */
import '@ringwatch/raft-node/worker';
import { releaseStartMemory } from '@ringwatch/service';

/** Logs of a typical size are read within this time. */
const STARTED_MS = 2_000;

setTimeout(releaseStartMemory, STARTED_MS).unref();
