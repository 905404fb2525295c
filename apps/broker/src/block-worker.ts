/** The bundle's entry point for the thread that writes history blocks. */
import '@ringwatch/sealing/worker';
import { trustMachineCas } from '@ringwatch/tls';

trustMachineCas();
