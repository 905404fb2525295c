import type { Unit } from '../../format/units.ts';
import type { ChartTopic } from '../chart-topics.ts';
import type { Resource } from './program-rows.ts';

export const RESOURCE_UNITS: Readonly<Record<Resource, Unit>> = {
  cpu: 'percent',
  memory: 'bytes',
  read: 'bytes-per-second',
  written: 'bytes-per-second',
};

/** The resource whose largest consumer most likely explains the charts of a topic. */
export const RESOURCE_OF_TOPIC: Readonly<Partial<Record<ChartTopic, Resource>>> = {
  cpu: 'cpu',
  memory: 'memory',
  swap: 'memory',
  oom: 'memory',
  space: 'written',
  'disk-io': 'written',
};
