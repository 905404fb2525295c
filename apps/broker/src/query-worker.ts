/** The query thread of a bundled broker. */
import '@ringwatch/query/worker';
import { releaseHeadOnRequest } from './release-memory.ts';

releaseHeadOnRequest();
