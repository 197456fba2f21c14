package folder

import (
	"io"
	"os"
)

// PutOriginal writes an object that says when its own file was created. No program can give a copy that time. Where
// the file system does not keep it, the object is empty.
func (f *Folder) PutOriginal(name string) error {
	return f.put(name, func(file *os.File) []byte { return []byte(readBirth(file)) })
}

// IsCopy reports whether an object of PutOriginal is known to be in another file than it was written to.
func (f *Folder) IsCopy(name string) (bool, error) {
	file, err := f.open(name)
	if err != nil {
		return false, err
	}
	defer file.Close()
	written, err := io.ReadAll(io.LimitReader(file, 64))
	return err == nil && len(written) > 0 && string(written) != readBirth(file), err
}
