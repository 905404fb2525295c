/** Fills in library panels, whose models an export for sharing holds in `__elements`. */
import { Fault } from '@ringwatch/kernel';
import { FILE_BYTES_MAX } from '../limits.ts';
import { object, objects } from './json.ts';
import { Option } from './option.ts';

/** Returns any other panel as it is. @throws {Fault} if the copies of the models exceed a file's size. */
export type FillPanel = (panel: Option) => Option;

export function libraryPanels(dashboard: Option): FillPanel {
  const elements = objects(Object.values(dashboard.at('__elements').value ?? {}));
  const models = new Map(elements.map(({ uid, model }) => [uid, object(model)]));
  let characters = 0;
  return (panel) => {
    const model = models.get(panel.at('libraryPanel.uid').value ?? '');
    if (model === undefined) return panel;
    characters += JSON.stringify(model).length;
    if (characters > FILE_BYTES_MAX) {
      const detail = `the copies of the library panels exceed ${FILE_BYTES_MAX} bytes; split the dashboard`;
      throw new Fault('invalid_argument', detail, { reason: 'document_too_large' });
    }
    const filled = new Option({ ...object(panel.move()), ...model });
    filled.deactivate('gridPos');
    return filled;
  };
}
