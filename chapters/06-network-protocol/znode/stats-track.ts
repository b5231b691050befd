/** Quotas as the nodes below `/zookeeper/quota` hold them: clients write them, and servers keep to them. */
export const QUOTA_PATH = '/zookeeper/quota';

/** -1 is no limit. */
export interface StatsTrack {
  readonly count: number;
  readonly bytes: number;
  readonly countHardLimit: number;
  readonly byteHardLimit: number;
}

export const UNLIMITED: StatsTrack = { count: -1, bytes: -1, countHardLimit: -1, byteHardLimit: -1 };

/** Any text will do: it comes from clients. What is no number is no limit. */
export function parseQuota(text: string): StatsTrack {
  const stats = { ...UNLIMITED };
  for (const pair of text.split(/[,;]+/)) {
    const [key = '', value = ''] = pair.split('=');
    if (key in stats && /^-?\d+$/.test(value)) stats[key as keyof StatsTrack] = Number(value);
  }
  return stats;
}

/** As Apache's clients write and read it; the odd `=` keeps those that know no hard limits from reading on. */
export function formatQuota({ count, bytes, countHardLimit, byteHardLimit }: StatsTrack): string {
  const soft = `count=${count},bytes=${bytes}`;
  const hard = [
    ...(byteHardLimit === -1 ? [] : [`byteHardLimit=${byteHardLimit}`]),
    ...(countHardLimit === -1 ? [] : [`countHardLimit=${countHardLimit}`]),
  ];
  return hard.length === 0 ? soft : `${soft}=;${hard.join(';')}`;
}
