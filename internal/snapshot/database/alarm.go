package database

import (
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"
)

// CorruptMembers returns the IDs of the members for which the database has a CORRUPT alarm.
func CorruptMembers(path string) (ids []uint64, err error) {
	err = Read(path, func(db *Reader) error {
		for _, e := range db.Entries("alarm") {
			var a etcdserverpb.AlarmMember
			if err := proto.Unmarshal(e.Key, &a); err != nil {
				return err
			}
			if a.GetAlarm() == etcdserverpb.AlarmType_CORRUPT {
				ids = append(ids, a.GetMemberID())
			}
		}
		return nil
	})
	return ids, err
}
