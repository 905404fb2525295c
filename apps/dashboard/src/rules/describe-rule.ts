import { writeValue } from '../format/typed-value.ts';
import { RELATIONS, splitThreshold } from './alert-draft.ts';
import { describeChoice, findMeasureChoice } from './measure-rule.ts';

/** Such as `CPU busy of all hosts above 90%`. Returns undefined unless the form wrote it from a measure. */
export function describeMeasureRule(expression: string): string | undefined {
  const { query, operator, threshold } = splitThreshold(expression);
  const choice = operator === '' ? undefined : findMeasureChoice(query);
  if (choice === undefined) return undefined;
  const limit = writeValue(Number(threshold), choice.measure.unit);
  return `${describeChoice(choice)} ${RELATIONS.get(operator)} ${limit}`;
}
