/** The query thread of a bundled broker. */
import '@ringwatch/query/worker';
