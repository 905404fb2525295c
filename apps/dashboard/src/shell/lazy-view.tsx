import type { ComponentType, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { useReports } from './use-reports.ts';
import { Waiting } from './waiting.tsx';

/** Returns a view whose code is fetched when it is first shown. */
export function lazyView<Props extends object>(
  title: string,
  load: () => Promise<ComponentType<Props>>,
): ComponentType<Props> {
  let View: ComponentType<Props> | undefined;
  return function LazyView(props: Props): JSX.Element {
    useReports();
    const [outcome, setOutcome] = useState<'loaded' | 'failed'>();
    useEffect(() => {
      const show = (loaded: ComponentType<Props>): void => {
        View = loaded;
        setOutcome('loaded');
      };
      load().then(show, () => setOutcome('failed'));
    }, []);
    if (View !== undefined) return <View {...props} />;
    if (outcome !== 'failed') return <Waiting what={`the ${title} view`} />;
    // Browsers cache a failed import, and an upgrade renames the files, so only a reload helps.
    return (
      <main class="page">
        <h1>{title}</h1>
        <p class="note note-error" role="alert">
          <span>
            <b>The view could not be loaded.</b> The gateway is unreachable or was upgraded.
          </span>
          <button type="button" class="button" onClick={() => location.reload()}>
            Reload
          </button>
        </p>
      </main>
    );
  };
}
