package shop;

/** The service that the Dubbo providers offer. */
public interface Payout {
  /** Returns the name of the provider that handled the call. */
  String pay(String account);
}
