import { Fault, toFault } from '@ringwatch/kernel';
import { CLOSE_GOING_AWAY, CLOSE_POLICY, CLOSE_TRY_AGAIN, type LiveHub, type Viewer } from '@ringwatch/live';
import type { FleetViews } from '@ringwatch/query-frontend';
import { RIGHTS_CHANGED } from '@ringwatch/service';
import type { Admission, ViewerRequest } from './live-adapter.ts';

export interface ViewerEntry {
  /** Passes a client frame to the hub. */
  receive(text: string): void;
  /** Call once, when the transport has closed. */
  leave(): void;
}

/**
 * Adds an admitted viewer of any transport to the hub of its host scope, and closes the viewer when its
 * rights change. If no hub is available, closes the viewer and returns undefined.
 */
export function enterViewer(
  views: FleetViews,
  admission: Admission,
  request: ViewerRequest,
  viewer: Viewer,
): ViewerEntry | undefined {
  const hub = hubFor(views, request);
  if (hub instanceof Fault) {
    viewer.close(CLOSE_TRY_AGAIN, hub.reason);
    return undefined;
  }
  const countOut = admission.enter(request, ({ reason }) => {
    // The client may reconnect immediately, and then gets the view for its new rights.
    if (reason === RIGHTS_CHANGED) viewer.close(CLOSE_GOING_AWAY, 'rights have changed');
    else viewer.close(CLOSE_POLICY, 'access was withdrawn');
  });
  hub.enter(viewer, admission.guardOf(request), admission.shareKeyOf(request));
  return {
    receive: (text) => hub.receive(viewer, text),
    leave: () => {
      countOut();
      hub.leave(viewer);
    },
  };
}

function hubFor(views: FleetViews, { headers }: ViewerRequest): LiveHub | Fault {
  try {
    return views.of(headers).hub;
  } catch (error) {
    return toFault(error);
  }
}
