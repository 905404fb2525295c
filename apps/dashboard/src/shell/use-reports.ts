import { useEffect } from 'preact/hooks';
import { fleetMetric } from '../fleet/fleet-metrics.ts';
import { live } from '../live/live-state.ts';
import { FLEET } from '../route.ts';

/** Subscribes like a default fleet page, because the header of every view shows whether hosts report. */
export function useReports(): void {
  useEffect(() => {
    const { names } = fleetMetric(FLEET.metric);
    const ignore = (): void => undefined;
    const sink = { reset: ignore, receive: ignore, forget: ignore };
    return live.subscribe({ metrics: { names } }, sink);
  }, []);
}
