/** Converts value mappings. */
import type { Mapping } from '../schema.ts';
import { readColour } from './colours.ts';
import { patternOf } from './json.ts';
import type { Option } from './option.ts';

const SPECIAL_VALUES: Readonly<Record<string, Mapping>> = {
  null: { missing: true },
  nan: { missing: true },
  'null+nan': { missing: true },
  empty: { value: '' },
  true: { value: 'true' },
  false: { value: 'false' },
};

export function convertMapping(mapping: Option): Mapping[] {
  const options = mapping.at('options');
  const withResult = (match: Mapping): Mapping[] => [{ ...match, ...readResult(options.at('result')) }];
  const type = mapping.at('type').text() ?? '1';
  switch (type) {
    case 'value':
      return options.members().map((result) => ({ value: result.name, ...readResult(result) }));
    case 'range':
      return withResult(readRange(options));
    case 'regex':
      return withResult({ pattern: patternOf(options.at('pattern').text() ?? '') });
    case 'special': {
      const match = options.at('match').choice(SPECIAL_VALUES);
      return match === undefined ? [] : withResult(match);
    }
    case '1':
    case '2':
      return [convertLegacyMapping(mapping, type === '2')];
    default:
      mapping.report(`the value mapping of type "${type}" is left out`);
      return [];
  }
}

/** Converts the form before Grafana 8, which has the fields of both a value and a range. */
export function convertLegacyMapping(mapping: Option, isRange: boolean): Mapping {
  const result = readResult(mapping);
  mapping.deactivate(...(isRange ? ['value'] : ['from', 'to']));
  if (mapping.at(isRange ? 'from' : 'value').choice({ null: true })) {
    mapping.deactivate('to');
    return { missing: true, ...result };
  }
  return { ...(isRange ? readRange(mapping) : { value: mapping.at('value').text() }), ...result };
}

function readRange(range: Option): Mapping {
  return { from: range.at('from').number(), to: range.at('to').number() };
}

function readResult(result: Option): Mapping {
  // The position in Grafana's editor. The list of ignored options cannot match it below a key such as 0.5.
  result.deactivate('index');
  return { text: result.at('text').text(), colour: readColour(result.at('color')) };
}
