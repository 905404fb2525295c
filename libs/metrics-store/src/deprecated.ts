/** Exports of earlier releases that have a replacement. */
import { COMMAND_OPTIONS, type Redis } from '@ringwatch/redis-client';

/** @deprecated Use `openRedis` or `COMMAND_OPTIONS` of `@ringwatch/redis-client`. */
export const REDIS_OPTIONS: Redis['options'] = { ...COMMAND_OPTIONS, lazyConnect: true };
