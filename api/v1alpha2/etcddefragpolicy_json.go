package v1alpha2

import (
	"cmp"
	"encoding/json"
	"fmt"
)

// UnmarshalJSON implements json.Unmarshaler. It also reads the schedule of version 0.5.5, an object with cron and timezone.
func (s *EtcdDefragPolicySpec) UnmarshalJSON(data []byte) error {
	type fields EtcdDefragPolicySpec // has no methods
	spec := struct {
		*fields  `json:",inline"`
		Schedule json.RawMessage `json:"schedule"`
	}{fields: (*fields)(s)}
	if err := json.Unmarshal(data, &spec); err != nil {
		return err
	}
	if isString := json.Unmarshal(spec.Schedule, &s.Schedule) == nil; isString || spec.Schedule == nil {
		return nil
	}
	var object struct {
		Cron     string `json:"cron"`
		Timezone string `json:"timezone"`
	}
	// An object without cron must not be mistaken for a missing schedule, which means at any time.
	if json.Unmarshal(spec.Schedule, &object) != nil || object.Cron == "" {
		return fmt.Errorf(`%s is not a schedule: use a string such as "0 2 * * *"`, spec.Schedule)
	}
	s.Schedule = object.Cron
	s.TimeZone = cmp.Or(object.Timezone, s.TimeZone)
	return nil
}
