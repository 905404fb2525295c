import { referencesOf } from '../variables/interpolate.ts';
import { at, objects, text, type Json } from './json.ts';

const PROMETHEUS = /prom|victoriametrics-(metrics-)?datasource|mimir|thanos|cortex/i;
/** Before Grafana 8, a panel had only the name of its data source. */
const OTHER_NAME = /loki|influx|elastic|graphite|cloudwatch|__expr__/i;

/** Returns the type of a data source that does not speak PromQL, and otherwise undefined. */
export type ForeignSource = (reference: unknown) => string | undefined;

export function foreignSources(dashboard: Json): ForeignSource {
  const types = new Map<unknown, string | undefined>();
  for (const { name, pluginId } of objects(dashboard.__inputs)) types.set(name, text(pluginId));
  for (const { type, name, query } of objects(at(dashboard, 'templating.list'))) {
    if (type === 'datasource') types.set(name, text(query));
  }
  return (reference) => {
    const id = text(at(reference, 'uid') ?? reference) ?? '';
    const declared = types.get(referencesOf(id)[0] ?? '') ?? text(at(reference, 'type'));
    if (declared === 'datasource' || PROMETHEUS.test(declared ?? id)) return undefined;
    return declared ?? OTHER_NAME.exec(id)?.[0];
  };
}
