// See observed_lines.h.
#include "chaos/record/observed_lines.h"

#include "chaos/record/fields.h"

namespace roulette::chaos::record {

void ObservedMessage::fields(FieldVisitor& field) {
  field("tap", &tap);
  field("location", &location, kIfSet);
  field("link", &link);
  field("answer", &answer);
  field("names", &names);
  field("aliases", &aliases);
  field("sender", &sender);
  field("receiver", &receiver, kOptional);
  field("client", &client, kOptional);
  field("txid", &txid);
  field("broadcasts", &broadcasts);
  field("access", &access, kIfSet);
  field("own", &own, kIfSet);
  field("errors", &errors, kIfSet);
}

void ObservedCall::fields(FieldVisitor& field) {
  field("part", &part);
  field("call", &call);
  field("thread", &thread);
  field("follows_write", &follows_write, kIfSet);
  if (call != kSend) return field("paths", &paths);
  field("port", &port);
  field("ports", &ports);
  field("serves", &serves);
  field("client", &client, kOptional);
  field("tapped", &tapped);
  field("receiver", &receiver, kOptional);
  field("received", &received, kIfSet);
  field("own", &own, kIfSet);
}

void ObservedPeriod::fields(FieldVisitor& field) {
  field("from_us", &from_us);
  field("answered_us", &answered_us, kIfSet);
  field("absent_us", &absent_us, kIfSet);
  field("seen_us", &seen_us, kIfSet);
}

void NotInterceptedLine::fields(FieldVisitor& field) {
  field("part", &part);
  field("why", &why);
}

void InstancesLine::fields(FieldVisitor& field) {
  field("part", &part);
  field("count", &count);
}

void BlindSpotLine::fields(FieldVisitor& field) {
  field("text", &text);
}

}  // namespace roulette::chaos::record
