/**
 * Converts a dashboard in Grafana's schema V2 (v2alpha1, v2beta1 and v2), by rewriting it in the classic
 * schema. An option that the rewrite does not move is reported with its path in the V2 file.
 */
import { convertGrafana, type Conversion } from '../convert.ts';
import { object, type Json } from '../json.ts';
import { collectOmissions } from '../omissions.ts';
import { Option } from '../option.ts';
import { rewriteVariable } from './elements.ts';
import { rewriteLayout } from './layout.ts';

/** @throws {Fault} `invalid_argument` if there are too many panels. */
export function convertV2(document: Json): Conversion {
  const source = new Option(document);
  const move = (path: string): unknown => source.at(path).move();
  const annotations = source.at('annotations').items();
  const classic = {
    title: move('title'),
    uid: move('uid'),
    description: move('description'),
    tags: move('tags'),
    links: move('links'),
    time: { from: move('timeSettings.from'), to: move('timeSettings.to') },
    timezone: move('timeSettings.timezone'),
    refresh: move('timeSettings.autoRefresh'),
    annotations: { list: annotations.map((annotation) => object(annotation.move()).spec) },
    templating: { list: source.at('variables').items().map(rewriteVariable) },
    rows: rewriteLayout(source.at('layout'), source.at('elements')),
  };
  const { dashboard, notes } = convertGrafana(new Option(classic));
  return { dashboard, notes: [...collectOmissions(source, 'dashboard'), ...notes] };
}
