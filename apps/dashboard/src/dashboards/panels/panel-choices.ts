/** The URL parameters for a viewer's choices within a panel. */
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { useViewText } from '../../shell/use-view-option.ts';

interface Sort {
  readonly by: string;
  readonly descending: boolean;
}

/** Undefined in the editor's preview. */
export const PanelId = createContext<string | undefined>(undefined);

export function usePanelParameter(kind: 'sort' | 'series' | 'all'): string | undefined {
  const id = useContext(PanelId);
  return id && `${kind}.${id}`;
}

/** The chosen order of a table or a legend, such as `desc:max`. */
export function usePanelSort(): [Sort | undefined, (sort: Sort) => void] {
  const [text, choose] = useViewText(usePanelParameter('sort'));
  const [, direction, by] = /^(asc|desc):(.*)$/s.exec(text) ?? [];
  const sort = by === undefined ? undefined : { by, descending: direction === 'desc' };
  return [sort, (next) => choose(`${next.descending ? 'desc' : 'asc'}:${next.by}`)];
}
