/** The bundle's entry point for the thread that packs history. */
import '@ringwatch/metrics-store/worker';
