//go:build !linux && !darwin

package folder

import "errors"

func (f *Folder) MeasureRoom() (free, all [2]uint64, err error) {
	return free, all, errors.ErrUnsupported
}
