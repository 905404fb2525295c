import { Controller, Header, Inject } from '@nestjs/common';
import { Readiness } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import { ClusterView } from '../cluster/cluster-view.ts';
import { statusPage } from './status-page.ts';

/** Serves the broker's HTML status page. */
@Controller()
export class StatusPageController {
  constructor(
    private readonly view: ClusterView,
    @Inject(Readiness) private readonly readiness: Readiness,
  ) {}

  @Route({
    get: '',
    // The response counts all hosts.
    right: 'read:*',
    id: 'getStatusPage',
    summary: 'Returns the status page',
    status: 200,
    variants: () => [],
  })
  @Header('content-type', 'text/html; charset=utf-8')
  read(): string {
    return statusPage(this.view.self, this.view.read(), this.readiness.report().checks);
  }
}
