/** The thread of a bundled broker that packs history: that of the library. */
import '@ringwatch/metrics-store/worker';
