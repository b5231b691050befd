/** Quotas as the nodes below `/zookeeper/quota` hold them: clients write them, and servers keep to them. */
export const QUOTA_PATH = '/zookeeper/quota';

/** -1 is no limit. */
export interface QuotaNumbers {
  readonly count: number;
  readonly bytes: number;
  readonly countHardLimit: number;
  readonly byteHardLimit: number;
}

export const UNLIMITED: QuotaNumbers = { count: -1, bytes: -1, countHardLimit: -1, byteHardLimit: -1 };

/** Any text will do: it comes from clients. What is no number is no limit. */
export function parseQuota(text: string): QuotaNumbers {
  const numbers = { ...UNLIMITED };
  for (const pair of text.split(/[,;]+/)) {
    const [key = '', value = ''] = pair.split('=');
    if (key in numbers && /^-?\d+$/.test(value)) numbers[key as keyof QuotaNumbers] = Number(value);
  }
  return numbers;
}

/** As Apache's clients write and read it; the odd `=` keeps those that know no hard limits from reading on. */
export function formatQuota({ count, bytes, countHardLimit, byteHardLimit }: QuotaNumbers): string {
  const soft = `count=${count},bytes=${bytes}`;
  const hard = [
    ...(byteHardLimit === -1 ? [] : [`byteHardLimit=${byteHardLimit}`]),
    ...(countHardLimit === -1 ? [] : [`countHardLimit=${countHardLimit}`]),
  ];
  return hard.length === 0 ? soft : `${soft}=;${hard.join(';')}`;
}
