import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { navigate, type AlertsRoute, type FleetRoute, type HostRoute, type TargetsRoute } from '../route.ts';

export interface FindFieldProps {
  readonly route: AlertsRoute | FleetRoute | HostRoute | TargetsRoute;
  readonly placeholder: string;
}

/** Edits the route's parameter `find`. One search adds one history entry. */
export function FindField({ route, placeholder }: FindFieldProps): JSX.Element {
  const isTyping = useRef(false);
  const onInput = (find: string): void => {
    navigate({ ...route, find }, isTyping.current ? 'replace' : 'push');
    isTyping.current = true;
  };
  return (
    <label class="field">
      <span>Find</span>
      <input
        type="search"
        spellcheck={false}
        placeholder={placeholder}
        value={route.find ?? ''}
        onInput={(event) => onInput(event.currentTarget.value)}
        onBlur={() => (isTyping.current = false)}
      />
    </label>
  );
}
