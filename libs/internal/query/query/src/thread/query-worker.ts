/** The program of the query thread. */
import { parentPort, workerData } from 'node:worker_threads';
import { assert } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { QueryServer } from './query-server.ts';
import type { ThreadSettings } from './thread-protocol.ts';

assert(parentPort !== null, 'the query worker must run in a worker thread');
// oxlint-disable-next-line typescript/no-meaningless-void-operator -- the port keeps the server alive
void new QueryServer(parentPort, workerData as ThreadSettings, systemClock);
