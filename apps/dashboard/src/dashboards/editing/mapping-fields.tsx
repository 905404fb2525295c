import { COLOURS, type Style } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { ChoiceField } from '../../chart/choice-field.tsx';
import { ListField, TextField } from './form.tsx';
import { NumberField } from './number-field.tsx';

type Mapping = NonNullable<Style['mappings']>[number];
type Kind = (typeof KINDS)[number][0];

interface MappingFieldsProps {
  readonly mappings: readonly Mapping[] | undefined;
  readonly unit: string | undefined;
  onChange(mappings: Mapping[]): void;
}

const KINDS = [
  ['value', 'A value'],
  ['range', 'A range'],
  ['pattern', 'A pattern'],
  ['missing', 'No value'],
] as const;
const NO_CONDITION: Mapping = {
  value: undefined,
  from: undefined,
  to: undefined,
  pattern: undefined,
  missing: undefined,
};
const NEW_CONDITIONS: Readonly<Record<Kind, Mapping>> = {
  value: { value: '' },
  range: { from: 0 },
  pattern: { pattern: '.*' },
  missing: { missing: true },
};

function classifyMapping({ value, pattern, missing }: Mapping): Kind {
  if (missing) return 'missing';
  if (value !== undefined) return 'value';
  return pattern === undefined ? 'range' : 'pattern';
}

export function MappingFields({ mappings, unit, onChange }: MappingFieldsProps): JSX.Element {
  return (
    <ListField noun="value mapping" items={mappings} fresh={NEW_CONDITIONS.value} onChange={onChange}>
      {(mapping, change) => {
        const kind = classifyMapping(mapping);
        return (
          <>
            <ChoiceField
              title="Matches"
              value={kind}
              choices={KINDS}
              onChoose={(next) => change({ ...NO_CONDITION, ...NEW_CONDITIONS[next] })}
            />
            {kind === 'value' && (
              <TextField title="Value" value={mapping.value} onChange={(value) => change({ value })} />
            )}
            {kind === 'range' && (
              <>
                <NumberField
                  title="From"
                  unit={unit}
                  value={mapping.from}
                  onChange={(from) => change({ from })}
                />
                <NumberField title="To" unit={unit} value={mapping.to} onChange={(to) => change({ to })} />
              </>
            )}
            {kind === 'pattern' && (
              <TextField
                title="Pattern"
                value={mapping.pattern}
                onChange={(pattern) => change({ pattern })}
              />
            )}
            <TextField
              title="Text"
              value={mapping.text}
              onChange={(text) => change({ text: text || undefined })}
            />
            <ChoiceField
              title="Colour"
              value={mapping.colour ?? ''}
              choices={[['', 'unchanged'], ...[...COLOURS.keys()].map((name) => [name, name] as const)]}
              onChoose={(colour) => change({ colour: colour || undefined })}
            />
          </>
        );
      }}
    </ListField>
  );
}
