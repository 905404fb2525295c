import { Fault } from '@ringwatch/kernel';

/**
 * A result may depend on the order of its series, or has native histograms, whose sums are not proven to be
 * independent of that order. The caller must start over with `evaluate`.
 */
export class OrderDependent extends Fault {
  static readonly REASON = 'order_dependent';

  constructor() {
    const detail = 'cannot push down a result that may depend on the order of its series; use scans';
    super('failed_precondition', detail, { reason: 'order_dependent' });
  }
}
