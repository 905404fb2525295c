export { DiskBuffer } from './buffer/disk-buffer.ts';
export { SampleBuffer } from './buffer/sample-buffer.ts';
export { SampleShipper } from './sample-shipper.ts';
export { Shipper, type ReportSink } from './shipper.ts';
export { RecentIncrease } from './recent-increase.ts';
